---
- name: Create the folder of the service
  ansible.builtin.file:
    path: "{{ haproxy_agent_folder }}"
    state: directory
    mode: "0755"

- name: Configure the service
  ansible.builtin.import_tasks: configure.yml

- name: Run the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy-agent.service
    state: "{{ 'restarted' if haproxy_agent_outdated.stdout_lines else 'started' }}"
    enabled: true
    daemon_reload: "{{ haproxy_agent_outdated.rc != 0 or haproxy_agent_outdated.stdout_lines | length > 0 }}"
