---
- name: Look at haproxy's version and at SELinux
  haproxy_node:
    settings: "{{ haproxy_etc }}/haproxy.cfg"
    new: true
  register: haproxy_system
  when: clusterctl_node.family == 'RedHat'

- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + haproxy_system.problems | default([]) + haproxy_rules | clusterctl_broken_rules('haproxy') }}"
  vars:
    haproxy_numbers: "{{ haproxy_ports.items() | flatten | map('string') | list }}"
    haproxy_own_ports: "{{ [haproxy_manager_port, haproxy_ucp_port, haproxy_registry_port, haproxy_stats_port] }}"
    haproxy_rules:
      - code: haproxy_ports
        wrong: "{{ haproxy_numbers | reject('match', '[1-9][0-9]{0,4}\\Z') | list | length > 0 or haproxy_numbers | map('int') | select('gt', 65535) | list | length > 0 }}"
        message: haproxy_ports holds something other than ports
        hint: 'write it like {"80": 30080}'
      - code: haproxy_ports
        wrong: "{{ haproxy_ports | map('string') | intersect(haproxy_ports.values() | map('string') | list) | length > 0 }}"
        message: a port in haproxy_ports is also a published one, which the swarm takes on every node
        hint: publish the service on another port than the one that haproxy listens on
      - code: haproxy_ports
        wrong: "{{ haproxy_ports | map('int') | intersect(haproxy_own_ports | map('int') | list) | length > 0 }}"
        message: a port in haproxy_ports is one that haproxy uses for the managers, UCP, the registry or its statistics
        hint: choose another, or move that one with its variable

- name: Look who listens on the ports
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ haproxy_wanted_ports }}"
  register: haproxy_sockets

- name: Add the ports that are taken
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + haproxy_sockets.problems }}"
  when: haproxy_sockets.problems | length > 0
