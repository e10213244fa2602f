---
# The job goes on only when the replica has caught up.
- name: Wait for the replica
  ansible.builtin.include_tasks: replica.yml
  when: ansible_host in [database_primary, database_replica]
