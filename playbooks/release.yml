---
# Stops the services that hold an address (`hands_over`) on managers that a recovery has given up. They stay off after a reboot.
- name: Release the address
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
        leaving: true
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Stop the services of the address
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: cleanup
      loop: "{{ clusterctl_services | clusterctl_handing_over }}"
      loop_control: {loop_var: clusterctl_service}
      vars:
        clusterctl_cleanup_level: membership
