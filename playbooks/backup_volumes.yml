---
# Saves the services' volumes, or those of `clusterctl_workloads`, as the folder `clusterctl_volume_dir` describes. With `clusterctl_volume_preview`
# it only says what it would take. The targets are all nodes, and one that does not answer fails only its own volumes.
# `clusterctl_volume_step` makes it check, list or remove backups or old copies instead.
- name: Back up the volumes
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

    - name: Back up the volumes
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: backup_volumes
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
