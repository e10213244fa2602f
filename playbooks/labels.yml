---
# Gives the scheduler the `clusterctl_scheduler_labels` of every target. It works through a manager, so the targets need not answer.
- name: Labels
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Send the labels
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: labels
      loop: "{{ clusterctl_services | clusterctl_marked('labels') }}"
      loop_control: {loop_var: clusterctl_service}
