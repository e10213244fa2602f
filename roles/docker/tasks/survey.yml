---
- name: List what a cleanup would delete
  docker_contents:
    adopted: "{{ clusterctl_adopted | default(false) | bool }}"
    wipe: "{{ clusterctl_existing | default('') == 'wipe' or clusterctl_wipe | default(false) | bool }}"
  register: docker_listed

- name: Report the contents
  ansible.builtin.set_fact:
    clusterctl_contents: "{{ docker_listed.contents }}"
