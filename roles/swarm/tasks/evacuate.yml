---
- name: Empty the nodes
  ansible.builtin.include_tasks: move.yml
  vars:
    swarm_move:
      op: evacuate
      members: "{{ hostvars | swarm_drained(ansible_play_hosts) }}"
      stranded: "{{ hostvars | swarm_stranded(ansible_play_hosts) }}"
      # The manager that ends the pause must not be one that restarts.
      returns_soon: >-
        {{ swarm_absence == 'returns' and swarm_through not in ansible_play_hosts
        and (not clusterctl_restart_follows | default(false) or swarm_host_noted.boots_quickly | default(false)) }}

- name: Report that the node is only paused
  ansible.builtin.set_fact:
    clusterctl_scheduling: {v: 1, availability: pause, warnings: "{{ swarm_moved.state.warnings }}"}
  when: inventory_hostname in swarm_moved.blocked | default({})

- name: Give up
  ansible.builtin.fail:
    msg: "{{ swarm_moved.blocked[inventory_hostname] | default('its tasks were not moved, because ' ~ swarm_through ~ ' did not answer') }}"
  when: not swarm_moved.done | default(false) or inventory_hostname in swarm_moved.blocked | default({})
