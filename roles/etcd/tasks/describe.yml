---
- name: Describe what is there
  etcd_describe:
    address: "{{ clusterctl_node.address }}"
    authority: "{{ (clusterctl_pki_dir | default('') ~ '/etcd/ca.crt') | base_certificate }}"
  register: etcd_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_etcd: "{{ etcd_described.description }}"
