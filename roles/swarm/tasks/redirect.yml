---
- name: Keep the data of the tasks
  ansible.builtin.import_tasks: recovery/keep_task_data.yml
  vars:
    swarm_must_keep: true

# A worker that was a manager at the time of the backup may have the id that the new manager takes if it cannot get a new one.
- name: Send the calls to the old managers to the new one
  swarm_data:
    op: redirect
    address: "{{ hostvars | swarm_addresses([clusterctl_peer]) | first }}"
    port: "{{ swarm_port }}"
    gossip_port: "{{ swarm_gossip_port }}"
    members: "{{ clusterctl_lost | default([]) | swarm_lost }}"
    shunned: "{{ [clusterctl_saved.swarm.node_id | default('none')] }}"
