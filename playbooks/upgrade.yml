---
# Door `upgrade` of the services in `clusterctl_only_services`, usually one: the wanted version stands in the service's version variable.
# The other services of the targets are left alone.
- name: Upgrade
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
        converges: true
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Install packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: packages

    - name: Upgrade
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: upgrade
      loop: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Unlock
      ansible.builtin.import_tasks: tasks/unlock.yml

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml
