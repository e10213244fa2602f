---
- name: Look at this node
  clusterctl_swarm:
  register: swarm_here

- name: Ask the new manager about this node
  swarm_data:
    op: roll
    node_id: "{{ swarm_here.node_id }}"
    name: "{{ swarm_here.name }}"
    address: "{{ clusterctl_node.address }}"
    wait: "{{ swarm_wait }}"
  delegate_to: "{{ clusterctl_peer or inventory_hostname }}"
  register: swarm_rolled

- name: Keep the containers if the worker can connect, or else leave
  swarm_data:
    op: reconnect
    manager: "{{ swarm_rolled.manager }}"
    address: "{{ swarm_rolled.manager.addr }}"
    recorded: "{{ clusterctl_recorded.swarm | default('') }}"
    port: "{{ swarm_port }}"
    gossip_port: "{{ swarm_gossip_port }}"
    members: "{{ clusterctl_lost | default([]) | swarm_lost }}"
    wait: "{{ swarm_wait }}"
  register: swarm_reconnected

- name: Report why the worker joins anew
  ansible.builtin.set_fact:
    clusterctl_report: {v: 1, joins_anew: "{{ swarm_reconnected.left }}"}
  when: swarm_reconnected.left != ''

- name: Give the data of the tasks back
  ansible.builtin.import_tasks: recovery/settle_task_data.yml
  vars:
    swarm_judge: "{{ clusterctl_peer or inventory_hostname }}"
