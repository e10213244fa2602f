---
- name: Move the services that share data together
  ansible.builtin.include_tasks: copying/tries.yml
  loop: "{{ swarm_plan.moves | map(attribute='title') | list if inventory_hostname == swarm_turn else [] }}"
  loop_control: {loop_var: swarm_title}
