---
- name: Assess the member of the store
  etcd_node:
    operation: assess
    settings: "{{ volplugin_member_settings }}"
    addresses: "{{ clusterctl_manager_addresses | default([]) }}"
  register: volplugin_assessed

- name: Keep the standing
  ansible.builtin.set_fact:
    clusterctl_standings: "{{ clusterctl_standings | default({}) | combine({'volplugin': volplugin_assessed.standing}) }}"
