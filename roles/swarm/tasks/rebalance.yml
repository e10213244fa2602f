---
- name: Look for anonymous volumes
  ansible.builtin.include_tasks: drain/ask_all.yml
  when: not clusterctl_only_undo | default(false)

- name: Spread the replicas
  ansible.builtin.include_tasks: drain/move.yml
  vars:
    swarm_through: "{{ inventory_hostname }}"
    swarm_move:
      op: "{{ 'undo' if clusterctl_only_undo | default(false) else 'rebalance' }}"
      members: "{{ hostvars | swarm_all_scheduled(groups['all']) }}"
      services: "{{ clusterctl_workloads | default([]) }}"
      to: "{{ clusterctl_gaining | default([]) }}"

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report:
      v: 1
      warnings: "{{ swarm_moved.notices | default([]) + swarm_moved.state.warnings | default([]) + swarm_moved.state.findings | default([]) }}"

- name: Give up
  ansible.builtin.fail:
    msg: "{{ swarm_moved.trouble | default('the tasks were not moved, because ' ~ swarm_through ~ ' did not answer') }}"
  when: swarm_moved.trouble is defined or not swarm_moved.done | default(false)
