---
# After a restore, each worker either works with `clusterctl_peer`, or leaves so that site.yml can let it join anew.
- name: Reconnect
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

    - name: Reconnect the scheduler
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: reconnect
      loop: "{{ clusterctl_services | clusterctl_with_door('reconnect') }}"
      loop_control: {loop_var: clusterctl_service}
