---
- name: Assess the member
  etcd_node:
    operation: assess
    settings: "{{ etcd_settings }}"
    addresses: "{{ clusterctl_manager_addresses | default([]) }}"
  register: etcd_assessed

- name: Keep the standing
  ansible.builtin.set_fact:
    clusterctl_standings: "{{ clusterctl_standings | default({}) | combine({'etcd': etcd_assessed.standing}) }}"
