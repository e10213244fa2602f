---
# Door `verify` of every service of every target; a host fails when one of its services is not healthy.
- name: Verify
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

    - name: Verify the bundled services
      ansible.builtin.import_tasks: tasks/examine.yml
      vars:
        clusterctl_wanted_doors: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) | clusterctl_door('verify') }}"

    - name: Verify
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: verify
      loop: "{{ clusterctl_doors_left | map(attribute='service') | list }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Report unhealthy services
      ansible.builtin.fail:
        msg: "{{ clusterctl_unhealthy | join('; ') }}"
      vars:
        clusterctl_unhealthy: "{{ hostvars[inventory_hostname] | clusterctl_unhealthy(clusterctl_services | clusterctl_select(clusterctl_only_services | default([]))) }}"
      when: clusterctl_unhealthy | length > 0
