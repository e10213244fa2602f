---
- name: Examine the member of the store
  etcd_node:
    operation: verify
    settings: "{{ volplugin_member_settings }}"
    peers: "{{ volplugin_other_managers }}"
  when: clusterctl_role == 'manager'
  register: volplugin_member
  failed_when: false

- name: Examine volplugin
  volplugin_node:
    operation: verify
    settings: "{{ volplugin_settings }}"
    member: "{{ volplugin_member.fact | default({} if volplugin_member.skipped | default(false) else {'message': volplugin_member.msg | default('no answer')}) }}"
  register: volplugin_verified
  failed_when: false

- name: Report volplugin
  ansible.builtin.set_fact:
    clusterctl_service_volplugin: >-
      {{ volplugin_verified.fact | default({'v': 1, 'version': '', 'healthy': false, 'message': volplugin_verified.msg | default('the node could not be asked')})
      | clusterctl_with_drift }}
