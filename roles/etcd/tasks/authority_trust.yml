---
- name: Ask which authorities to trust
  etcd_ca:
    operation: trusted
    directory: "{{ etcd_ca_directory }}"
  register: etcd_trusted
  delegate_to: localhost
  become: false

- name: Restart the member with these authorities
  etcd_node:
    operation: trust
    settings: "{{ etcd_settings }}"
    authority: "{{ etcd_trusted.authority }}"
    revoked: "{{ etcd_trusted.revoked }}"
