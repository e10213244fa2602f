---
- name: Sign the certificate
  clusterctl_ca:
    directory: "{{ clusterctl_pki_dir }}/etcd"
    common_name: clusterctl etcd
    name: "{{ inventory_hostname }}"
    alternatives: "{{ [inventory_hostname, etcd_prepared.address, 'localhost', '127.0.0.1', '::1'] + etcd_extra_names }}"
    csr: "{{ etcd_prepared.csr }}"
    certificate: "{{ etcd_prepared.certificate }}"
    authority: "{{ etcd_prepared.authority }}"
    has_data: "{{ etcd_prepared.has_data }}"
    days: "{{ etcd_cert_days }}"
    authority_days: "{{ etcd_ca_days }}"
    renew_days: "{{ etcd_cert_renew_days | int or etcd_cert_days | int // 3 }}"
    revocable: true
  register: etcd_signed
  delegate_to: localhost
  become: false
