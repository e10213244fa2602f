---
- name: Ask systemd about the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy.service
  register: haproxy_unit
  failed_when: false

- name: Read the statistics
  ansible.builtin.uri:
    url: http://127.0.0.1:{{ haproxy_stats_port }}/;csv
    return_content: true
    use_proxy: false
    timeout: 5
  register: haproxy_stats
  failed_when: false

# The variables may name ports that no update has brought yet.
- name: Read the settings
  ansible.builtin.slurp:
    src: "{{ haproxy_etc }}/haproxy.cfg"
  register: haproxy_settings
  failed_when: false
  no_log: true

- name: Find ports that the service does not listen on
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ dict(haproxy_settings.content | default('') | b64decode | regex_findall('(?m)^ +bind [^ ]*:([0-9]+)') | product([''])) }}"
  register: haproxy_verified_sockets

- name: Find settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-haproxy.service]
  register: haproxy_overridden

# A port without back ends is no fault of this node: its service may not be deployed yet.
- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_haproxy: >-
      {{ haproxy_unit | clusterctl_unit_fact([{'wrong': haproxy_stats.status != 200, 'message': 'haproxy does not answer on port ' ~ haproxy_stats_port},
      {'wrong': haproxy_verified_sockets.missing, 'message': 'haproxy does not listen on port ' ~ haproxy_verified_sockets.missing | join(', ')}])
      | combine({'endpoint': clusterctl_node.address ~ ':' ~ haproxy_manager_port,
      'warnings': haproxy_overridden.findings + (haproxy_warnings if haproxy_empty else [])}) }}
  vars:
    haproxy_empty: >-
      {{ haproxy_stats.content | default('') | regex_findall('(?m)^([^,]+),BACKEND,(?:[^,]*,){15}DOWN,') | reject('eq', 'registry-storage') | list }}
    haproxy_warnings:
      - {code: no_back_end, message: "no node answers behind {{ haproxy_empty | join(', ') }}", hint: start the service that belongs there}
