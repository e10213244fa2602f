---
- name: Shrink the member's database
  etcd_node:
    operation: prune
    settings: "{{ etcd_settings }}"
    preview: "{{ clusterctl_previewing | default(false) }}"
    followers_only: "{{ etcd_followers_only }}"
  register: etcd_pruned
  when: inventory_hostname == etcd_turn

- name: Report
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + etcd_pruned.notices }}"
    etcd_prunes_last: "{{ etcd_pruned.leads is defined }}"
  when: inventory_hostname == etcd_turn
