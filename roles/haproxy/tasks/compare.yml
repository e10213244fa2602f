---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: configure.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_haproxy: "{{ haproxy_written.changes }}"
