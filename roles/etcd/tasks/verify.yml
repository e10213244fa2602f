---
- name: Examine the member
  etcd_node:
    operation: verify
    settings: "{{ etcd_settings }}"
    peers: "{{ etcd_other_managers }}"
  register: etcd_verified
  failed_when: false

- name: Report the member
  ansible.builtin.set_fact:
    clusterctl_service_etcd: >-
      {{ etcd_verified.fact | default({'v': 1, 'version': '', 'healthy': false, 'message': etcd_verified.msg | default('the node could not be asked')})
      | etcd_with_authority(etcd_verified.authority | default(''), etcd_ca_directory) | clusterctl_with_drift }}
