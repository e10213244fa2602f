---
- name: Stop the tasks
  ansible.builtin.include_tasks: drain/whole_cluster.yml
  vars:
    swarm_step: stop
