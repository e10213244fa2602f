---
# A bundle that left this door to Ansible has waited already.
- name: Look at this node
  clusterctl_swarm:
    wait: "{{ 0 if swarm_seen is defined else clusterctl_look_wait | default(swarm_verify_wait) }}"
  register: swarm_seen

- name: Compare the manager's own data with the leader's
  swarm_own_data:
    wait: "{{ clusterctl_look_wait | default(swarm_verify_wait) }}"
  register: swarm_held
  when: swarm_seen.members | length > 0

- name: Wait for the views of the managers
  ansible.builtin.meta: noop

# Only a manager outside the targets, or when no target is a manager: the others have looked in the step before.
# In a look, the door `witness` has asked for all targets.
- name: Ask a manager
  clusterctl_swarm:
  delegate_to: "{{ swarm_peer or inventory_hostname }}"
  register: swarm_witness
  ignore_unreachable: true
  vars:
    swarm_peer: "{{ hostvars | swarm_witness(inventory_hostname, ansible_play_hosts) }}"
  when: not clusterctl_looking | default(false) and not swarm_seen.control and swarm_peer != ''

- name: Count the addresses of the overlay networks
  swarm_stock:
    op: addresses
  register: swarm_addresses
  failed_when: false
  when: swarm_seen.members | selectattr('leader') | selectattr('id', 'eq', swarm_seen.node_id) | list | length > 0

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_swarm: >-
      {{ hostvars | swarm_verdict(inventory_hostname, swarm_unlock_key | default('', true) != '',
      ansible_play_hosts[0] if clusterctl_looking | default(false) else '')
      | swarm_with_family_warning(swarm_seen, swarm_data_address) | clusterctl_with_warnings(swarm_addresses.findings | default([])) }}
