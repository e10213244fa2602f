---
# Each host of the play describes its volumes, a manager renews the map, and the hosts place and lift their guards.
- name: Describe the volumes
  swarm_guards:
    op: survey
    paths: "{{ swarm_guard_paths | default([]) }}"
  register: swarm_guarded
  failed_when: false
  ignore_unreachable: true

- name: Renew the guards
  ansible.builtin.include_tasks: data/guard_orders.yml
  vars:
    swarm_guard_hosts: "{{ ansible_play_hosts }}"
    swarm_guard_result: swarm_guarded
