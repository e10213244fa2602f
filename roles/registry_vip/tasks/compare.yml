---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: main.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_registry_vip: "{{ registry_vip_written.changes }}"
