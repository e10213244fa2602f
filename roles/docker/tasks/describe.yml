---
- name: Describe what is there
  docker_adoption:
    op: describe
    family: "{{ clusterctl_node.family }}"
    marker: "{{ docker_marker }}"
    proxy_file: "{{ docker_proxy_file }}"
    repository_paths: "{{ docker_repository_paths }}"
  register: docker_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_docker: "{{ docker_described.description }}"
