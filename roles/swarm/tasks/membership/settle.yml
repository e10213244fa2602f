---
# Makes the node a member from whatever state `swarm_here` shows.
# A locked manager reports no member id, but it must not join anew. With the key, the door unlock has unlocked it by now.
- name: Refuse a locked manager
  ansible.builtin.fail:
    msg: this manager is locked (autolock), and swarm_unlock_key is not set
  when: swarm_here.state == 'locked' and not ansible_check_mode

- name: Wait until the engine has rejoined its swarm
  clusterctl_swarm:
    wait: "{{ swarm_wait }}"
  when: swarm_here.state == 'pending' and clusterctl_role == 'manager' and hostvars | clusterctl_peer_for(inventory_hostname) == ''
  register: swarm_resumed

- name: Keep the newer answer
  ansible.builtin.set_fact:
    swarm_here: "{{ swarm_resumed }}"
  when: swarm_resumed is not skipped

- name: Refuse a copy of another node
  ansible.builtin.fail:
    msg: "this machine is a copy of {{ swarm_original }}: it has the same member id in the swarm"
  when: swarm_original | length > 0
  vars:
    swarm_original: "{{ hostvars | swarm_copy_of(inventory_hostname, swarm_here) }}"

- name: Look for a cluster on the other managers
  clusterctl_swarm:
  delegate_to: "{{ item }}"
  loop: "{{ clusterctl_managers | reject('eq', inventory_hostname) | list }}"
  register: swarm_elsewhere
  ignore_unreachable: true
  when: not swarm_here.control and hostvars | clusterctl_peer_for(inventory_hostname) == ''

- name: Make a swarm
  clusterctl_swarm:
    op: init
    address: "{{ clusterctl_node.address }}"
    data_address: "{{ swarm_data_address }}"
    port: "{{ swarm_port }}"
    data_port: "{{ swarm_data_port }}"
    pools: "{{ swarm_address_pools | swarm_pools(hostvars, ansible_play_hosts, swarm_subnet_size | int) }}"
    subnet_size: "{{ swarm_subnet_size }}"
    availability: "{{ clusterctl_availability }}"
    wait: "{{ swarm_wait }}"
  when:
    - clusterctl_initiator | default('') == inventory_hostname
    - swarm_here.state == 'inactive'
    - swarm_elsewhere.results | default([]) | selectattr('control', 'defined') | selectattr('control') | length == 0
    - "'locked' not in swarm_elsewhere.results | default([]) | map(attribute='state', default='') | list"
  register: swarm_made

- name: Label the first manager
  ansible.builtin.import_tasks: label_newcomer.yml
  vars:
    swarm_new_id: "{{ swarm_made.node_id }}"
  when: swarm_made is not skipped and clusterctl_scheduler_labels is defined

- name: Join
  ansible.builtin.include_tasks: membership/join.yml
  vars:
    swarm_peer: "{{ hostvars | swarm_peer(inventory_hostname, swarm_here, swarm_elsewhere.results | default([])) }}"
    # The swarm keeps the address with which a node joined, so a node that moved joins anew. Its volumes and labels stay.
    swarm_anew: "{{ swarm_here | swarm_moved(clusterctl_node) }}"
  when: swarm_made is skipped
