---
# The door compare runs these tasks in check mode.
- name: Read the settings in use, before an update that the daemon has started
  haproxy_node:
    settings: "{{ haproxy_etc }}/haproxy.cfg"
  register: haproxy_in_use
  when: clusterctl_unasked | default(false)

# If a reload cannot bind a port, haproxy goes on with its former settings.
- name: Find ports that the service does not listen on
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ haproxy_wanted_ports }}"
  register: haproxy_unbound

- name: Write the files and run the service
  clusterctl_service:
    package_unit: "{{ 'haproxy.service' if 'haproxy' in clusterctl_installed.own | default([]) else '' }}"
    unit: clusterctl-haproxy.service
    directory: "{{ haproxy_etc }}"
    files: "{{ haproxy_files }}"
    programs: [/usr/sbin/haproxy]
    outdated: "{{ haproxy_unbound.missing | length > 0 }}"
    when_outdated: reload
  register: haproxy_written
