---
- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + haproxy_agent_rules | clusterctl_broken_rules('haproxy_agent') }}"
  vars:
    haproxy_agent_rules:
      - code: haproxy_ports
        wrong: "{{ haproxy_agent_port | int == haproxy_stats_port | default(8404) | int }}"
        message: haproxy_agent_port and haproxy_stats_port are the same
        hint: move one of them

- name: Look who listens on the ports
  clusterctl_listeners:
    service: haproxy_agent
    unit: clusterctl-haproxy-agent.service
    ports: "{{ {haproxy_agent_port | string: 'haproxy_agent_port'} }}"
  register: haproxy_agent_sockets

- name: Add the ports that are taken
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + haproxy_agent_sockets.problems }}"
  when: haproxy_agent_sockets.problems | length > 0
