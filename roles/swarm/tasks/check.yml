---
- name: Look at this node
  clusterctl_swarm:
  register: swarm_here

- name: Add what speaks against this node
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + swarm_found }}"
  vars:
    swarm_found: >-
      {{ swarm_here | swarm_problems(hostvars, inventory_hostname, [swarm_port, swarm_gossip_port])
      + swarm_here | swarm_pool_problems(hostvars, inventory_hostname, swarm_address_pools, swarm_subnet_size | int)
      + swarm_here | swarm_family_problems(hostvars, inventory_hostname) }}
  when: swarm_found | length > 0

- name: Compare the address pools with the routes
  ansible.builtin.import_tasks: membership/check_routes.yml
