---
- name: Unlock the manager if it is locked
  clusterctl_swarm:
    op: unlock
    unlock_key: "{{ swarm_unlock_key }}"
    wait: "{{ swarm_verify_wait }}"
  when: swarm_unlock_key | length > 0
