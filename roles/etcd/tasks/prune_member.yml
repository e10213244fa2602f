---
- name: Shrink the member's database
  etcd_node:
    operation: prune
    settings: "{{ etcd_settings }}"
    preview: "{{ clusterctl_previewing | default(false) }}"
  register: etcd_pruned
  when: inventory_hostname == etcd_turn

- name: Report
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + etcd_pruned.notices }}"
  when: inventory_hostname == etcd_turn
