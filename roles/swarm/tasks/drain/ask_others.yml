---
# A folder counts as shared, and a task as able to move, only if the other nodes have the folder, or the task's image and paths.
# A few stand for all unless data is at stake.
- name: Ask the other nodes for their mounts and images
  swarm_storage:
    op: read
    needs: "{{ swarm_seen_here | swarm_needs }}"
  loop: "{{ (swarm_answering | difference(ansible_play_hosts_all) | sort)[: None if swarm_seen_here | swarm_uses_shares else 6] }}"
  loop_control: {loop_var: swarm_other}
  vars:
    clusterctl_side_by_side: true  # noqa: var-naming[no-role-prefix]
    swarm_seen_here: "{{ hostvars | swarm_storage(ansible_play_hosts_all) }}"
  delegate_to: "{{ swarm_other }}"
  register: swarm_others
  failed_when: false
  ignore_unreachable: true
