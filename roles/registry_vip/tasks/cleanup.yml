---
- name: Look for the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/clusterctl-registry-vip.service
  register: registry_vip_unit_file

- name: Stop the service
  ansible.builtin.systemd:
    name: clusterctl-registry-vip.service
    state: stopped
    enabled: false
  when: registry_vip_unit_file.stat.exists

- name: Remove its files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/clusterctl-registry-vip.service
    - "{{ registry_vip_etc }}"
  when: clusterctl_cleanup_level != 'membership'

- name: Forget that the node stood aside
  ansible.builtin.file:
    path: "{{ registry_vip_aside }}"
    state: absent
