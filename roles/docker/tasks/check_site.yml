---
- name: Compare the engine's disk and networks with the site
  docker_health:
    operation: check
    data_root: "{{ docker_data_root }}"
    options: "{{ docker_daemon_options }}"
    marker: "{{ docker_marker }}"
    node: "{{ clusterctl_node }}"
  register: docker_site

- name: Add the findings about the site
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + docker_site.problems }}"
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + docker_site.findings }}"
  when: (docker_site.problems + docker_site.findings) | length > 0
