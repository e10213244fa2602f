---
- name: Look for the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/clusterctl-haproxy.service
  register: haproxy_unit_file

- name: Stop the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy.service
    state: stopped
    enabled: false
  when: haproxy_unit_file.stat.exists

- name: Remove its files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/clusterctl-haproxy.service
    - "{{ haproxy_etc }}"
  when: clusterctl_cleanup_level != 'membership'
