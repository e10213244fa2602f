---
# A service that runs in the scheduler's tasks has lost its stores. This removes it from all nodes, and restores it on the one target.
- name: Uninstall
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

    - name: Remove the service from the scheduler
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: uninstall
      loop: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_with_door('uninstall') }}"
      loop_control: {loop_var: clusterctl_service}

# No other node may hold up the restore. The stages after it show whether the service works there.
- name: Remove the leftovers
  hosts: clusterctl_targets:clusterctl_peers
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  ignore_unreachable: true
  vars: {ansible_ssh_timeout: 8, ansible_ssh_retries: 0}
  tasks:
    - name: Leave out the target
      ansible.builtin.meta: end_host
      when: inventory_hostname in groups.clusterctl_targets

    - name: Remove them without failing
      block:
        - name: Gather the facts
          ansible.builtin.import_tasks: tasks/greet.yml

        - name: Remove what the service has left on this node
          ansible.builtin.include_role:
            name: "{{ clusterctl_service }}"
            tasks_from: remove_leftovers
          loop: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_with_door('remove_leftovers') }}"
          loop_control: {loop_var: clusterctl_service}
      rescue:
        - name: Give up on this node
          ansible.builtin.debug:
            msg: This node keeps parts of the former installation.

- name: Reinstall
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Restore the service
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: reinstall
      loop: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_with_door('reinstall') }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml
