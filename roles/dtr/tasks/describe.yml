---
- name: Describe what is there
  dtr_describe:
    address: "{{ clusterctl_node.address }}"
  register: dtr_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_dtr: "{{ dtr_described.description }}"
