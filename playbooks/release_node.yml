---
# Removes the controller's access and its blocks on updates, and leaves all services running. No task can reach the node afterwards.
- name: Release the node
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

    - name: Remove the guards of volumes
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: release
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Release the machine
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: release
