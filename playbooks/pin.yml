---
# Pins the service in `clusterctl_workloads` to its data, or to the copy on `clusterctl_move_to`. With `clusterctl_start_empty`, it gives up the
# data that is out of reach. The targets are all nodes, and no copy is deleted.
- name: Pin
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    # Only the first host acts, and it does so on a manager, so no target has to answer.
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
      register: clusterctl_begun
      when: inventory_hostname == ansible_play_hosts_all[0] or clusterctl_services is not defined

    - name: Know what is wanted
      ansible.builtin.set_fact:
      args: "{{ clusterctl_open }}"
      vars:
        clusterctl_open: >-
          {{ clusterctl_begun.facts | default({}) | dict2items | rejectattr('key', 'in', ['clusterctl_node', 'clusterctl_hardware']) | items2dict }}
      when: clusterctl_open | length > 0

    - name: Give its anonymous volumes names
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: name_volumes
      loop: "{{ clusterctl_services | clusterctl_schedulers if clusterctl_name_volumes | default(false) else [] }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Pin the service
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: pin
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
      when: >-
        not clusterctl_name_volumes | default(false)
        or not hostvars[ansible_play_hosts_all[0]].clusterctl_needs_no_pin | default(true) | bool
