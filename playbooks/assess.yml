---
# Read-only: each manager reports how new its data is, and whether its services have a majority. A dead one costs only a few seconds.
- name: Assess
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars: {ansible_ssh_timeout: 8, ansible_ssh_retries: 0}
  tasks:
    - name: Gather facts
      ansible.builtin.import_tasks: tasks/greet.yml
      ignore_unreachable: true

    - name: Assess the services that can be rebuilt
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: assess
      loop: "{{ clusterctl_services | clusterctl_recoverable([]) }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: {v: 1, services: "{{ clusterctl_standings | default({}) }}"}
