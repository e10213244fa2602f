---
# Takes one step (clusterctl_rotation_step) in the rotation of the scheduler's tokens, CA or unlock key: door `rotate`.
- name: Rotate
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

    # A locked manager gets neither a new certificate nor a new key.
    - name: Unlock
      ansible.builtin.import_tasks: tasks/unlock.yml
      when: clusterctl_role == 'manager' and clusterctl_rotation_step != 'renew-tokens'

    - name: Take the step
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: rotate
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}
