---
# Read-only: fails if the cluster would not come back from a shutdown as it is now. Its targets are managers.
- name: Before the shutdown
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

    - name: Look for obstacles
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: before_shutdown
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
