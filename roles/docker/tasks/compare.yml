---
- name: Wait for the door verify
  ansible.builtin.meta: noop

# The door verify already reports everything else that main would write or restart.
- name: Report the units that do not wait for their disk
  ansible.builtin.set_fact:
    clusterctl_changes_docker: "{{ docker_seen.disk_changes | default([]) }}"
