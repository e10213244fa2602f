---
- name: Look for the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/clusterctl-haproxy-agent.service
  register: haproxy_agent_unit_file

- name: Stop the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy-agent.service
    state: stopped
    enabled: false
  when: haproxy_agent_unit_file.stat.exists

- name: Remove its files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/clusterctl-haproxy-agent.service
    - "{{ haproxy_agent_folder }}"
  when: clusterctl_cleanup_level != 'membership'

- name: Forget that the node stood aside
  ansible.builtin.file:
    path: "{{ haproxy_agent_aside }}"
    state: absent
