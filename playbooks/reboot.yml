---
# Every target is rebooted, all at the same time: once for an order (`clusterctl_order`), however often it is given. Done when each
# runs in a new boot and its system has started.
- name: Reboot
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

    - name: Reboot
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: reboot
