---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: configure.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_distribution: >-
      {{ [distribution_key, distribution_certificates, distribution_users_written, distribution_written] | clusterctl_would_write
      + (['restarted distribution'] if distribution_outdated.stdout_lines else []) }}
