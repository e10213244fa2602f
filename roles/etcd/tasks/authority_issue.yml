---
- name: Make a new key
  etcd_node:
    operation: request_anew
    settings: "{{ etcd_settings }}"
  register: etcd_requested

- name: Sign with the new authority
  etcd_ca:
    operation: sign_anew
    directory: "{{ etcd_ca_directory }}"
    name: "{{ inventory_hostname }}"
    address: "{{ etcd_requested.address }}"
    extra_names: "{{ etcd_extra_names }}"
    csr: "{{ etcd_requested.csr }}"
    days: "{{ etcd_cert_days }}"
  register: etcd_signed
  delegate_to: localhost
  become: false

- name: Try the new certificate on all members
  etcd_node:
    operation: try_certificate
    settings: "{{ etcd_settings }}"
    certificate: "{{ etcd_signed.certificate }}"

- name: Note that all members trust the new authority
  etcd_ca:
    operation: advance
    directory: "{{ etcd_ca_directory }}"
    phase: issue
  delegate_to: localhost
  become: false

- name: Use the new key and certificate
  etcd_node:
    operation: use_certificate
    settings: "{{ etcd_settings }}"
