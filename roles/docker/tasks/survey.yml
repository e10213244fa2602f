---
- name: List what a cleanup would delete
  docker_contents:
  register: docker_listed

- name: Report the contents
  ansible.builtin.set_fact:
    clusterctl_contents: "{{ docker_listed.contents }}"
