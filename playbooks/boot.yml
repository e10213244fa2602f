---
# Waits for targets that have just been switched on, and then does what follows every reboot.
- name: Boot
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Wait for the system
      clusterctl_reboot:
        switched_on: true
        hurry: "{{ inventory_hostname in clusterctl_awaited | default([]) }}"

    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Finish the boot
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: after_boot

    - name: Unlock
      ansible.builtin.import_tasks: tasks/unlock.yml
