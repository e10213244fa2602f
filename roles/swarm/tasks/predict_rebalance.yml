---
# It follows the door survey, in which the nodes have named their anonymous volumes.
- name: Predict a rebalance
  swarm_tasks:
    op: predict
    members: "{{ clusterctl_rebalanced | swarm_lost }}"
    services: "{{ clusterctl_workloads | default([]) }}"
    change_services: "{{ clusterctl_change_services | default(false) }}"
    storage: "{{ hostvars | swarm_storage(ansible_play_hosts_all) }}"
    leave_data: "{{ swarm_leave_data }}"
  register: swarm_moves_predicted

- name: Report the moves
  ansible.builtin.set_fact:
    clusterctl_rebalance_findings: "{{ swarm_moves_predicted.prediction }}"
