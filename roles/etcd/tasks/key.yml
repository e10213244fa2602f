---
- name: Prepare key and certificate request
  etcd_node:
    operation: prepare
    settings: "{{ etcd_settings }}"
    release: "{{ etcd_release }}"
  register: etcd_prepared
