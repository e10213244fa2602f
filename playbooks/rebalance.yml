---
# Spreads the replicas of services evenly, within the limit of each. Its one target is a manager. Containers may be stopped on any host.
- name: Rebalance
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

    - name: Spread the replicas
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: rebalance
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
