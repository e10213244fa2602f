---
- name: Unlock the manager if it is locked
  clusterctl_swarm:
    op: unlock
    unlock_key: "{{ swarm_unlock_key }}"
    former_keys: "{{ clusterctl_former_unlock_keys | default([]) | join(' ') }}"
    wait: "{{ swarm_verify_wait }}"
  when: swarm_unlock_key | length > 0 or clusterctl_former_unlock_keys is defined
