---
# Replaces the controller's SSH key (clusterctl_ssh_rotation). A host that fails keeps every key that it had.
- name: Rotate the SSH key
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Add the new key beside the old one
      clusterctl_ssh_keys:
        op: add
        user: "{{ ansible_user | default('') }}"
        new: "{{ clusterctl_ssh_rotation.new.public }}"
        old: "{{ clusterctl_ssh_rotation.old | map(attribute='public') | list }}"
        comment: "{{ clusterctl_ssh_rotation.comment }}"
      register: clusterctl_key_added

    - name: Log in with the new key
      clusterctl_ssh_proof:
        rotation: "{{ clusterctl_ssh_rotation }}"
        proves: new_works

    - name: Remove the controller's old key
      clusterctl_ssh_keys:
        op: remove
        user: "{{ ansible_user | default('') }}"
        new: "{{ clusterctl_ssh_rotation.new.public }}"
        old: "{{ clusterctl_ssh_rotation.old | selectattr('retires') | map(attribute='public') | list }}"

    - name: Make sure that the old key is refused
      clusterctl_ssh_proof:
        rotation: "{{ clusterctl_ssh_rotation }}"
        proves: old_refused

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: {v: 1, files: "{{ clusterctl_key_added.files }}"}
