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
    state: "{{ 'reloaded' if haproxy_outdated.stdout_lines else 'started' }}"
    enabled: true
    daemon_reload: "{{ haproxy_outdated.rc != 0 or haproxy_outdated.stdout_lines | length > 0 }}"
