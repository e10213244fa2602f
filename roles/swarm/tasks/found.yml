---
- name: Look at this node
  clusterctl_swarm:
  register: swarm_here

- name: Wait for the answers of all managers
  ansible.builtin.meta: noop

# UCP is installed on the first manager before others join, so its swarm is left to main.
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
    - clusterctl_initiator == inventory_hostname
    - scheduler_provider == 'swarm-mode'
    - hostvars | swarm_possible_members(clusterctl_managers + [inventory_hostname]) == []
  register: swarm_made

- name: Fetch the join token
  clusterctl_swarm:
    op: token
  when: swarm_made is not skipped
  register: swarm_invitation
  no_log: true
  failed_when: false

- name: Report why there is no token
  ansible.builtin.fail:
    msg: "the new swarm gave no join token: {{ swarm_invitation.msg | default('no reason is known') }}"
  when: swarm_made is not skipped and swarm_invitation.token is not defined

- name: Wait for the swarm
  ansible.builtin.meta: noop

- name: Join as a worker
  clusterctl_swarm:
    op: join
    address: "{{ clusterctl_node.address }}"
    data_address: "{{ swarm_data_address }}"
    port: "{{ swarm_port }}"
    managers: "{{ hostvars[clusterctl_initiator].swarm_made.managers }}"
    token: "{{ hostvars[clusterctl_initiator].swarm_invitation.token }}"
    availability: "{{ clusterctl_availability }}"
    wait: "{{ swarm_wait }}"
  when:
    - swarm_made is skipped
    - swarm_here.state == 'inactive'
    - hostvars[clusterctl_initiator].swarm_invitation.token is defined
  register: swarm_joined

- name: Wait until all have joined
  ansible.builtin.meta: noop

- name: Admit the nodes and promote the managers in turn
  clusterctl_swarm:
    op: admit_all
    members: "{{ hostvars | swarm_newcomers(ansible_play_hosts) }}"
    wait: "{{ swarm_wait }}"
  when: swarm_made is not skipped
  register: swarm_admission

- name: Wait for the admission
  ansible.builtin.meta: noop

- name: Report whether the service is complete
  ansible.builtin.set_fact:
    # The door main sets the labels, before the new swarm can have a service.
    clusterctl_founded_swarm: >-
      {{ clusterctl_scheduler_labels is not defined
      and (swarm_made.node_id is defined or inventory_hostname in hostvars[clusterctl_initiator].swarm_admission.admitted | default([])) }}
