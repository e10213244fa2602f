---
- name: Empty the nodes
  ansible.builtin.include_tasks: drain/move.yml
  vars:
    swarm_move:
      op: evacuate
      members: "{{ hostvars | swarm_drained(ansible_play_hosts) }}"
      stranded: "{{ hostvars | swarm_stranded(ansible_play_hosts) }}"

- name: Report that the node is only paused
  ansible.builtin.set_fact:
    clusterctl_scheduling: {v: 1, availability: pause, warnings: "{{ swarm_moved.state.warnings }}"}
  when: inventory_hostname in swarm_moved.blocked | default({})

- name: Give up
  ansible.builtin.fail:
    msg: "{{ swarm_moved.blocked[inventory_hostname] | default('its tasks were not moved, because ' ~ swarm_through ~ ' did not answer') }}"
  when: not swarm_moved.done | default(false) or inventory_hostname in swarm_moved.blocked | default({})
