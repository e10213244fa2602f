---
# Read-only: fails on each target that may not come back from a reboot.
- name: Check the boot
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars: {clusterctl_before_boot: true}
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Ask whether the machine can boot
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: check_boot

    - name: Report the problem
      ansible.builtin.set_fact:
        clusterctl_problems: ["{{ clusterctl_boot_problem }}"]
      when: clusterctl_boot_problem is defined

    - name: Refuse the reboot
      ansible.builtin.fail:
        msg: "{{ clusterctl_boot_problem.message }}"
      when: clusterctl_boot_problem is defined
