---
- name: Move them
  ansible.builtin.import_tasks: copy.yml

# Otherwise the drain would stop them for as long as their node is away.
- name: Try another target, because the first has been lost
  ansible.builtin.include_tasks: copying/copy.yml
  when: swarm_chosen.refusal is not defined and swarm_lost_target
