---
- name: Take another step
  ansible.builtin.include_tasks: move_once.yml
  when: swarm_moved.stop is defined
