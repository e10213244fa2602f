---
- name: Look at the unit, and for settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-haproxy.service]
  register: haproxy_unit

- name: Read the settings and the statistics
  haproxy_node:
    settings: "{{ haproxy_etc }}/haproxy.cfg"
    stats_port: "{{ haproxy_stats_port }}"
    wait: "{{ [clusterctl_look_wait | default(5) | int, 5] | min }}"
  register: haproxy_seen

# The variables may name ports that no update has brought yet.
- name: Find ports that the service does not listen on
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ dict(haproxy_seen.ports | product([''])) }}"
  register: haproxy_verified_sockets

# A port without back ends is no fault of this node: its service may not be deployed yet.
- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_haproxy: >-
      {{ haproxy_unit | clusterctl_unit_fact([{'wrong': not haproxy_seen.answers | default(false), 'message': 'haproxy does not answer on port ' ~ haproxy_stats_port},
      {'wrong': haproxy_verified_sockets.missing, 'message': 'haproxy does not listen on port ' ~ haproxy_verified_sockets.missing | join(', ')}])
      | combine({'endpoint': clusterctl_node.address ~ ':' ~ haproxy_manager_port,
      'warnings': haproxy_unit.findings + (haproxy_warnings if haproxy_seen.empty | default([]) else [])}) }}
  vars:
    haproxy_warnings:
      - {code: no_back_end, message: "no node answers behind {{ haproxy_seen.empty | join(', ') }}", hint: start the service that belongs there}
