---
# No node leaves while the replica is behind, except the replica's own.
- name: Wait for the replica
  ansible.builtin.include_tasks: replica.yml
  when: ansible_host != database_replica and not clusterctl_broken | default(false)
