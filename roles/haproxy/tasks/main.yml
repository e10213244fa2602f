---
- name: Configure the service
  ansible.builtin.import_tasks: configure.yml

- name: Wait until it listens on all its ports
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ haproxy_wanted_ports }}"
    wait: 15
  register: haproxy_bound
  when: haproxy_unbound.missing | length > 0

- name: Fail if a port is missing
  ansible.builtin.fail:
    msg: >-
      haproxy does not listen on port {{ haproxy_bound.missing | join(', ') }}:
      {{ haproxy_bound.problems | map(attribute='message') | join('; ') or 'journalctl -u clusterctl-haproxy says why' }}
  when: haproxy_bound.missing | default([]) | length > 0
