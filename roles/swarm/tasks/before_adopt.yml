---
- name: Confirm that the node is still the member that was described
  swarm_adoption:
    op: confirm
    cluster_id: "{{ clusterctl_adopt_cluster_id | default('') }}"
    node_id: "{{ clusterctl_recorded.swarm | default('') }}"
    role: "{{ clusterctl_role }}"
