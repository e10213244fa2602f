---
- name: Delete what nobody needs
  docker_prune:
    needed: "{{ clusterctl_needed_images | default(omit) }}"
    preview: "{{ clusterctl_previewing | default(false) }}"
  register: docker_pruned

- name: Report
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + docker_pruned.notices }}"
