---
# A folder counts as shared only if the nodes to which its tasks may move have it too.
- name: Ask the other nodes for their mounts
  swarm_storage:
    op: read
  loop: "{{ swarm_answering | difference(ansible_play_hosts_all) }}"
  loop_control: {loop_var: swarm_other}
  delegate_to: "{{ swarm_other }}"
  register: swarm_others
  failed_when: false
  ignore_unreachable: true
