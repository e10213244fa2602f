---
# Switches the targets off, and waits until they are silent. With `clusterctl_halts_later` it ends first.
- name: Halt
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

    - name: Note what has to come back
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: before_halt
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Halt
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: halt
