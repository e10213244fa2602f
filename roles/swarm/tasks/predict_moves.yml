---
# Makes the checks of move_data.yml for a plan, and changes nothing.
- name: List the volumes and mounts
  swarm_move:
    op: survey
  register: swarm_local

- name: Compare shared mounts with the other nodes
  ansible.builtin.include_tasks: drain/ask_others.yml
  when: hostvars | swarm_storage(clusterctl_move_from) | swarm_uses_shares

- name: Find out which services have data here
  swarm_move:
    op: plan
    members: "{{ hostvars | swarm_scheduled(inventory_hostname) }}"
    to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to) }}"
    services: "{{ clusterctl_workloads | default([]) }}"
    storage: "{{ hostvars | swarm_storage(ansible_play_hosts_all) }}"
    leave_data: "{{ swarm_leave_data }}"
    move_data: true
    copy_binds: "{{ clusterctl_copy_binds | default(false) }}"
    preview: true
    joins: "{{ clusterctl_move_to_joins | default(false) }}"
    unless: "{{ swarm_local.problem }}"
  delegate_to: "{{ swarm_through }}"
  register: swarm_plan

- name: Measure the data
  swarm_move:
    op: preview_source
    moves: "{{ swarm_plan.moves }}"
  register: swarm_measured
  when: swarm_plan.moves | default([]) | length > 0

- name: Check the space and the names on the possible targets
  swarm_move:
    op: preview_target
    moves: "{{ swarm_measured.measured | selectattr('move', 'defined') | map(attribute='move') | list }}"
    joins: "{{ clusterctl_move_to_joins | default(false) }}"
  loop: "{{ swarm_measured.measured | default([]) | swarm_few_targets }}"
  loop_control: {loop_var: swarm_target}
  delegate_to: "{{ swarm_target }}"
  register: swarm_examined

- name: Report the moves
  ansible.builtin.set_fact:
    clusterctl_move_findings:
      v: 1
      findings: "{{ swarm_plan | swarm_move_findings(swarm_measured, swarm_examined.results | default([]), inventory_hostname) }}"
