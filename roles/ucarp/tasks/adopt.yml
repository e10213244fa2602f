---
- name: Read the group's secret
  ucarp_adoption:
    op: secret
  register: ucarp_read
  no_log: true

# With another secret, the managers would not hear each other while they are updated, and two of them would hold the address.
- name: Keep it on the control host, unless that has one
  ansible.builtin.set_fact:
    ucarp_has_secret: "{{ (clusterctl_pki_dir ~ '/ucarp/secret') | clusterctl_stored_secret(ucarp_read.secret) == ucarp_read.secret }}"
  when: ucarp_read.secret != '' and not ansible_check_mode
  no_log: true

- name: Note that the units run with the wanted settings
  ucarp_adoption:
    op: adopt
    files: "{{ ucarp_secret_files + ucarp_files }}"
    units: "{{ ucarp_units }}"
    inputs: "{{ ucarp_inputs }}"
  when: ucarp_has_secret is defined
  no_log: true
