---
- name: Look for obstacles
  ansible.builtin.include_tasks: whole_cluster.yml
  vars:
    swarm_step: examine
