---
- name: Keep the unit of the package off, if clusterctl has installed it
  ansible.builtin.systemd:
    name: haproxy.service
    enabled: false
    state: stopped
  when: "'haproxy' in clusterctl_installed.own | default([])"

- name: Create the folder of the service
  ansible.builtin.file:
    path: "{{ haproxy_etc }}"
    state: directory
    mode: "0755"

- name: Configure the service
  ansible.builtin.import_tasks: configure.yml

- name: Run the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy.service
    state: "{{ 'reloaded' if haproxy_outdated.stdout_lines or haproxy_sockets.missing else 'started' }}"
    enabled: true
    daemon_reload: "{{ haproxy_outdated.rc != 0 or haproxy_outdated.stdout_lines | length > 0 }}"

- name: Wait until it listens on all its ports
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ haproxy_wanted_ports }}"
  register: haproxy_bound
  until: haproxy_bound.missing | length == 0 or haproxy_bound.problems | length > 0
  retries: 15
  delay: 1
  failed_when: false
  when: haproxy_sockets.missing | length > 0

- name: Fail if a port is missing
  ansible.builtin.fail:
    msg: >-
      haproxy does not listen on port {{ haproxy_bound.missing | join(', ') }}:
      {{ haproxy_bound.problems | map(attribute='message') | join('; ') or 'journalctl -u clusterctl-haproxy says why' }}
  when: haproxy_bound.missing | default([]) | length > 0
