---
- name: Restore forwarding and the engine's firewall rules
  docker_health:
    operation: repair
    data_root: "{{ docker_data_root }}"
