---
# Runs the door `backup` of each selected service. The doors write below `clusterctl_backup_dir` on the control host.
- name: Back up
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_saving: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_with_door('backup') }}"
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Save the data of each service
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: backup
      loop: "{{ clusterctl_saving }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Report the files
      ansible.builtin.set_fact:
        clusterctl_report: "{{ hostvars[inventory_hostname] | clusterctl_backup_report(clusterctl_saving) }}"
