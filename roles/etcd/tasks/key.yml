---
- name: Prepare key and certificate request
  etcd_node:
    operation: prepare
    settings: "{{ etcd_settings }}"
  register: etcd_prepared
