---
# What the nodes in `etcd_gone` hold is worth nothing any more. A member that does not answer learns it when it is converged.
- name: Revoke certificates
  etcd_ca:
    operation: revoke
    directory: "{{ etcd_ca_directory }}"
    revoke: "{{ etcd_gone }}"
  register: etcd_ended
  delegate_to: localhost
  become: false

- name: Tell the members
  etcd_node:
    operation: distrust
    settings: "{{ etcd_settings }}"
    authority: "{{ etcd_ended.authority }}"
    revoked: "{{ etcd_ended.revoked }}"
  loop: "{{ clusterctl_managers if etcd_ended.revoked else [] }}"
  loop_control: {loop_var: etcd_member}
  delegate_to: "{{ etcd_member }}"
  failed_when: false
  ignore_unreachable: true
