---
- name: List what a cleanup would delete
  docker_contents:
    data_root: "{{ docker_data_root }}"
  register: docker_listed

- name: Report the contents
  ansible.builtin.set_fact:
    clusterctl_contents: "{{ docker_listed.contents }}"
