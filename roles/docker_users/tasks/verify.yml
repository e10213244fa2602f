---
- name: Compare the group docker with the variable
  docker_users_group:
    users: "{{ docker_users }}"
  check_mode: true
  changed_when: false
  register: docker_users_seen

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_docker_users: "{{ docker_users_seen.fact | clusterctl_with_drift }}"
