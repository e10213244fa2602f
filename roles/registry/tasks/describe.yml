---
- name: Describe what is there
  registry_describe:
  register: registry_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_registry: "{{ registry_described.description }}"
