---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: configure.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_haproxy_agent: >-
      {{ [haproxy_agent_written] | clusterctl_would_write
      + (['restarted haproxy_agent'] if haproxy_agent_outdated.stdout_lines else []) }}
