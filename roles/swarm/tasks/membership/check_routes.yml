---
- name: Refuse a new swarm whose address pools would hide a network of the site
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + swarm_address_pools | swarm_route_problems(hostvars, ansible_play_hosts, swarm_subnet_size | int) }}"
  when: clusterctl_initiator | default('') == inventory_hostname and swarm_here.state == 'inactive'
