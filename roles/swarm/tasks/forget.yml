---
- name: Keep the labels for the replacement
  swarm_move:
    op: keep_for_successor
    members: "{{ clusterctl_lost | swarm_lost }}"
    successor: "{{ clusterctl_successor }}"
  register: swarm_labels_kept
  failed_when: swarm_labels_kept.problem != ''
  when: clusterctl_successor is defined

- name: Remove lost members
  clusterctl_swarm:
    op: remove
    members: "{{ clusterctl_lost | swarm_lost }}"
    keep_labels: "{{ swarm_may_return | default(false) }}"
    leave_data: "{{ swarm_leave_data }}"
    renew_tokens: true
    wait: "{{ swarm_wait }}"
  register: swarm_removed
  when: clusterctl_lost | length > 0

- name: Remove lost members that nobody has recorded
  clusterctl_swarm:
    op: remove
    members: [{name: "{{ clusterctl_lost | map(attribute='name') | join(', ') }}", ids: "{{ swarm_unrecorded }}"}]
    renew_tokens: true
    wait: "{{ swarm_wait }}"
  vars:
    swarm_unrecorded: "{{ swarm_removed.alike | default([]) | swarm_own(hostvars, inventory_hostname) }}"
  when: swarm_unrecorded | length > 0
