---
- name: Try the configuration without changing it
  ansible.builtin.import_tasks: configure.yml
  check_mode: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_slices: "{{ [slices_written, slices_assigned] | clusterctl_would_write + slices_misplaced | map('regex_replace', '^', 'restarted ') | list }}"
