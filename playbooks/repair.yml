---
# After a restore or a recovery of the managers, this brings back the services whose members are workers.
- name: Repair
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

    - name: Repair the service
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: repair
      loop: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_with_door('repair') }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml
