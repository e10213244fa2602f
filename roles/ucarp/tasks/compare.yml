---
- name: Compare files and units
  clusterctl_unit:
    absent: "{{ ucarp_other_files }}"
    directories: "{{ ucarp_secret_directories + ucarp_directories }}"
    files: "{{ ucarp_secret_files + ucarp_files }}"
    units: "{{ ucarp_units }}"
    inputs: "{{ ucarp_inputs }}"
  check_mode: true
  changed_when: false
  register: ucarp_compared
  no_log: true

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_ucarp: "{{ ucarp_compared.changes }}"
