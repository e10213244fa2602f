---
- name: Learn the authority of UCP
  ansible.builtin.include_tasks: trust.yml

- name: Take the replica out of the registry
  dtr_node:
    operation: leave
    settings: "{{ dtr_settings }}"
  register: dtr_left

- name: Report a replica that stays
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + [{'service': 'dtr', 'code': 'replica_kept', 'message': dtr_left.kept, 'hint': dtr_hint}] }}"
  vars:
    dtr_hint: other replicas still count it; `remove` of the vendor's tool ends that, and deletes the replica
  when: dtr_left.kept is defined

- name: Let a manager do it for a machine without an engine
  dtr_node:
    operation: forget
    settings: "{{ dtr_settings }}"
    members: "{{ [{'name': inventory_hostname, 'id': dtr_left.lost}] }}"
  delegate_to: "{{ dtr_manager or inventory_hostname }}"
  when: dtr_left.lost | default('') != '' and dtr_manager != ''
