---
- name: Sign the certificate
  etcd_ca:
    directory: "{{ etcd_ca_directory }}"
    name: "{{ inventory_hostname }}"
    address: "{{ etcd_prepared.address }}"
    extra_names: "{{ etcd_extra_names }}"
    csr: "{{ etcd_prepared.csr }}"
    certificate: "{{ etcd_prepared.certificate }}"
    authority: "{{ etcd_prepared.authority }}"
    revoked: "{{ etcd_prepared.revoked }}"
    is_member: "{{ etcd_is_known_member }}"
    has_data: "{{ etcd_prepared.has_data }}"
    days: "{{ etcd_cert_days }}"
    authority_days: "{{ etcd_ca_days }}"
    renew_days: "{{ etcd_cert_renew_days | int or etcd_cert_days | int // 3 }}"
  register: etcd_signed
  delegate_to: localhost
  become: false
