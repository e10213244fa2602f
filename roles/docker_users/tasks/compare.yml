---
# The door verify already reports everything that main would change.
- name: Report no further changes
  ansible.builtin.set_fact:
    clusterctl_changes_docker_users: []
