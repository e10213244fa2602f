---
- name: Describe what is there
  ucp_describe:
  register: ucp_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_ucp: "{{ ucp_described.description }}"
