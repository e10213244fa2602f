---
- name: Compare the member of the store
  etcd_node:
    operation: compare
    settings: "{{ volplugin_member_settings }}"
    peers: "{{ volplugin_other_managers }}"
    others: "{{ volplugin_others }}"
  when: clusterctl_role == 'manager'
  register: volplugin_member_compared
  changed_when: false
  ignore_errors: true

- name: Compare volplugin
  volplugin_node:
    operation: compare
    settings: "{{ volplugin_settings }}"
  register: volplugin_compared
  ignore_errors: true

- name: Report the differences
  ansible.builtin.set_fact:
    clusterctl_changes_volplugin: "{{ [volplugin_member_compared, volplugin_compared] | clusterctl_would_change }}"
