---
- name: Take another step
  ansible.builtin.include_tasks: drain/move_once.yml
  when: swarm_moved.stop is defined
