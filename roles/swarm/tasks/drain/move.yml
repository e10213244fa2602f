---
# Calls the module swarm_tasks with `swarm_move` until it has no more containers to stop. The loop keeps the recursion shallow.
- name: Take the first step
  ansible.builtin.import_tasks: move_once.yml

- name: Take further steps
  ansible.builtin.include_tasks: drain/move_again.yml
  loop: "{{ range(10) | list if swarm_moved.stop is defined else [] }}"
  loop_control: {loop_var: swarm_move_round}

- name: Go on
  ansible.builtin.include_tasks: drain/move.yml
  when: swarm_moved.stop is defined
