---
- name: Stop the tasks
  ansible.builtin.include_tasks: whole_cluster.yml
  vars:
    swarm_step: stop
