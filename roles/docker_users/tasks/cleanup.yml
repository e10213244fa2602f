---
- name: Take the accounts that clusterctl has added out of the group docker
  docker_users_group:
    users: []
  when: clusterctl_cleanup_level != 'membership'
