---
- name: Assess this manager
  swarm_recovery:
    op: assess
    address: "{{ clusterctl_node.address }}"
    addresses: "{{ clusterctl_manager_addresses | default([]) }}"
    port: "{{ swarm_port }}"
    unlock_key: "{{ swarm_unlock_key }}"
  register: swarm_assessed

- name: Keep the standing
  ansible.builtin.set_fact:
    clusterctl_standings: "{{ clusterctl_standings | default({}) | combine({'swarm': swarm_assessed.standing}) }}"
