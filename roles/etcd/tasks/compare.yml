---
- name: Compare files and unit
  etcd_node:
    operation: compare
    settings: "{{ etcd_settings }}"
    release: "{{ etcd_release }}"
  register: etcd_compared

- name: Ask whether the certificate can stay
  etcd_ca:
    directory: "{{ etcd_ca_directory }}"
    name: "{{ inventory_hostname }}"
    address: "{{ etcd_compared.address }}"
    extra_names: "{{ etcd_extra_names }}"
    csr: "{{ etcd_compared.csr }}"
    certificate: "{{ etcd_compared.certificate }}"
    authority: "{{ etcd_compared.authority }}"
    revoked: "{{ etcd_compared.revoked }}"
    is_member: "{{ etcd_is_known_member }}"
    has_data: "{{ etcd_compared.has_data }}"
    days: "{{ etcd_cert_days }}"
    authority_days: "{{ etcd_ca_days }}"
    renew_days: "{{ etcd_cert_renew_days | int or etcd_cert_days | int // 3 }}"
  when: etcd_compared.csr | length > 0
  check_mode: true
  changed_when: false
  register: etcd_issued
  delegate_to: localhost
  become: false

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_etcd: "{{ etcd_compared.changes + etcd_compared | etcd_certificate_changes(etcd_issued) }}"
