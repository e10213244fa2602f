---
# A folder counts as shared, and a task as able to move, only if the other nodes have the folder, or the task's image and paths.
- name: Ask the other nodes for their mounts and images
  swarm_storage:
    op: read
    needs: "{{ swarm_needed }}"
  loop: "{{ swarm_answering if swarm_needed and clusterctl_drains is defined else swarm_answering | difference(ansible_play_hosts_all) }}"
  loop_control: {loop_var: swarm_other}
  vars:
    swarm_needed: "{{ hostvars | swarm_storage(ansible_play_hosts_all) | swarm_needs }}"
  delegate_to: "{{ swarm_other }}"
  register: swarm_others
  failed_when: false
  ignore_unreachable: true
