---
# Before a restore, this leads the workers to the coming manager `clusterctl_peer`. The restore must not wait for one,
# so a host only fails if the restore would delete its data.
- name: Redirect
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  ignore_unreachable: true
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Redirect without failing
      block:
        - name: Gather the facts
          ansible.builtin.import_tasks: tasks/greet.yml

        - name: Redirect the scheduler
          ansible.builtin.include_role:
            name: "{{ clusterctl_service }}"
            tasks_from: redirect
          loop: "{{ clusterctl_services | clusterctl_with_door('redirect') }}"
          loop_control: {loop_var: clusterctl_service}
      rescue:
        - name: Stop if the node would lose a volume
          ansible.builtin.fail:
            msg: "{{ ansible_failed_result.msg }}"
          when: ansible_failed_result.code | default('') == 'volume_not_kept'

        - name: Give up redirecting
          ansible.builtin.debug:
            msg: This node is connected after the restore, and its tasks may start anew.
