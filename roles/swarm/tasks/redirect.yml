---
# A worker that was a manager at the time of the backup may have the id that the new manager takes.
- name: Send the calls to the old managers to the new one
  swarm_data:
    op: redirect
    address: "{{ hostvars | swarm_addresses([clusterctl_peer]) | first }}"
    port: "{{ swarm_port }}"
    gossip_port: "{{ swarm_gossip_port }}"
    members: "{{ clusterctl_lost | default([]) | swarm_lost }}"
    shunned: "{{ [clusterctl_saved.swarm.node_id | default('none')] }}"
---
# A node on which this fails may still find the survivor by itself, and the door reconnect reports it if it does not.
- name: Start or end the redirection to the survivor
  swarm_recovery:
    op: "{{ 'end_redirect' if clusterctl_recovered | default(false) else 'redirect' }}"
    address: "{{ swarm_alive | first }}"
    addresses: "{{ swarm_alive }}"
    port: "{{ swarm_port }}"
    gossip_port: "{{ swarm_gossip_port }}"
  vars:
    swarm_alive: "{{ hostvars | swarm_living(groups.clusterctl_targets | first) }}"
  failed_when: false
