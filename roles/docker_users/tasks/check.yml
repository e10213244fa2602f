---
- name: Add what speaks against the variable
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + docker_users_rules | clusterctl_broken_rules('docker_users') }}"
  vars:
    docker_users_names: "{{ docker_users.split(',') if docker_users is string else [docker_users] | flatten }}"
    docker_users_rules:
      - code: docker_users
        wrong: "{{ docker_users_names | map('string') | map('trim') | select | reject('match', '[A-Za-z0-9_][A-Za-z0-9._@-]*\\Z') | list | length > 0 }}"
        message: docker_users holds something that is no account's name
        hint: separate the names with commas, as in docker_users=ann,ben
