---
# Stops all tasks of the members in `clusterctl_scheduled` where they run. Its targets are managers.
- name: Stop the tasks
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

    - name: Stop the tasks
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: stop_tasks
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
