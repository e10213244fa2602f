---
- name: Put the accounts into the group docker
  docker_users_group:
    users: "{{ docker_users }}"
