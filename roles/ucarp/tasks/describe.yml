---
- name: Describe what is there
  ucarp_adoption:
    op: describe
  register: ucarp_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_ucarp: "{{ ucarp_described.description }}"
