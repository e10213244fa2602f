---
- name: Compare the names of the node and its managers
  clusterctl_unit:
    files: "{{ base_files }}"
    blocks: "{{ base_blocks }}"
  check_mode: true
  changed_when: false
  register: base_compared

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_base: "{{ base_compared.changes }}"
