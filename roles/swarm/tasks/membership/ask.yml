---
- name: Ask the cluster about this node
  clusterctl_swarm:
    op: ask
    node_id: "{{ '' if swarm_anew else swarm_here.node_id }}"
    recorded: "{{ clusterctl_recorded.swarm | default('') }}"
    # Without a name, entries from before an adoption are not taken for stale ones.
    name: "{{ '' if clusterctl_node.adoption.by_hand | default(false) else swarm_here.name }}"
    names: ["{{ inventory_hostname }}", "{{ swarm_here.name }}"]
    address: "{{ clusterctl_node.address }}"
    role: "{{ clusterctl_role }}"
    availability: "{{ clusterctl_availability }}"
    port: "{{ swarm_port }}"
    wait: "{{ swarm_wait }}"
  delegate_to: "{{ swarm_peer or inventory_hostname }}"
  register: swarm_asked
