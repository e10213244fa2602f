---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: configure.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_registry_vip: >-
      {{ [registry_vip_written] | clusterctl_would_write
      + (['restarted registry_vip'] if registry_vip_outdated.stdout_lines else []) }}
