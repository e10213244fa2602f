---
- name: Ask for the new authority
  etcd_ca:
    operation: trusted
    directory: "{{ etcd_ca_directory }}"
  register: etcd_trusted
  delegate_to: localhost
  become: false

- name: Try the new authority alone on all members
  etcd_node:
    operation: try_authority
    settings: "{{ etcd_settings }}"
    authority: "{{ etcd_trusted.newest }}"

- name: Note that all members have its certificates
  etcd_ca:
    operation: advance
    directory: "{{ etcd_ca_directory }}"
    phase: drop
  delegate_to: localhost
  become: false
