---
# Starts the services of one new manager from the files below `clusterctl_backup_dir`. Its engine must run already.
- name: Restore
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

    - name: Install packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: packages

    # The scheduler comes first, because the workers wait for it.
    - name: Restore the data of each service
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: restore
      loop: "{{ clusterctl_services | clusterctl_with_door('restore') | reverse | list }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml
