---
# Only a task's own node can tell whether it has written to an anonymous volume.
- name: Ask all nodes for their mounts
  swarm_storage:
    op: read
  loop: "{{ groups['all'] }}"
  loop_control: {loop_var: swarm_other}
  vars:
    clusterctl_side_by_side: true  # noqa: var-naming[no-role-prefix]
  delegate_to: "{{ swarm_other }}"
  register: swarm_others
  failed_when: false
  ignore_unreachable: true
