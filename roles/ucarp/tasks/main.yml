---
- name: Check the settings and write the secret
  ansible.builtin.import_tasks: secret.yml

- name: Run ucarp and its watchdog
  clusterctl_unit:
    absent: "{{ ucarp_other_files }}"
    directories: "{{ ucarp_directories }}"
    files: "{{ ucarp_files }}"
    units: "{{ ucarp_units }}"
    inputs: "{{ ucarp_inputs }}"
