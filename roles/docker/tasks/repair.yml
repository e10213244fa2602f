---
- name: Restore forwarding and the engine's bridges and firewall rules
  docker_health:
    operation: repair
    data_root: "{{ docker_data_root }}"
