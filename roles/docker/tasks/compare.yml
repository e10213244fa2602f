---
# The door verify already reports everything that main would write or restart.
- name: Report no further changes
  ansible.builtin.set_fact:
    clusterctl_changes_docker: []
