---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: main.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_distribution: "{{ [distribution_prepared, distribution_written] | clusterctl_would_change }}"
