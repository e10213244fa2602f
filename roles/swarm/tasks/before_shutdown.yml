---
- name: Look for obstacles
  ansible.builtin.include_tasks: drain/whole_cluster.yml
  vars:
    swarm_step: examine
