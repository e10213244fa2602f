---
# If the old heartbeat expires while a restarted engine registers, swarm lists the node as down although it takes its heartbeats. Only a new
# session ends that. The engine opens one when it loses its connections, and its containers keep running.
- name: Give the node time to register
  clusterctl_swarm:
    op: stays_down
    node_id: "{{ swarm_here.node_id }}"
    wait: 10
  delegate_to: "{{ swarm_peer or inventory_hostname }}"
  register: swarm_registering

# The admission fails later if the kernel cannot close sockets.
- name: Close the engine's connections to the managers
  ansible.builtin.command:
    argv: [ss, --kill, --tcp, state, established, dst, "{{ swarm_called }}"]
  loop: "{{ swarm_asked.managers }}"
  loop_control: {loop_var: swarm_called}
  when: swarm_registering.down
  changed_when: true
  failed_when: false
