---
- name: Take lost members off the member list
  etcd_node:
    operation: remove
    settings: "{{ etcd_settings }}"
    members: "{{ clusterctl_lost | default([]) | etcd_lost }}"
    others: "{{ etcd_others }}"
  when: clusterctl_lost | default([]) | length > 0
  register: etcd_forgotten

# Certificates are revoked by name, which would also shut out a working member of the same name.
- name: Revoke what lost members hold
  ansible.builtin.include_tasks: revoke.yml
  vars:
    etcd_gone: "{{ clusterctl_lost | default([]) | map(attribute='name') | reject('in', etcd_forgotten.namesakes | default([])) | list }}"
  when: etcd_gone | length > 0
