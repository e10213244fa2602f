---
# Gives the service in `clusterctl_only_services` the version back that fetch.yml has reported, and verifies it.
- name: Rollback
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

    - name: Ask for the former version
      ansible.builtin.set_fact:
        "{{ clusterctl_only_services[0] | clusterctl_version_variable }}": "{{ clusterctl_reports.fetch[inventory_hostname].former }}"  # noqa: var-naming[no-jinja]

    - name: Install the former packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: rollback

    - name: Restart the service
      ansible.builtin.include_role:
        name: "{{ clusterctl_only_services[0] }}"
        tasks_from: upgrade

    - name: Unlock
      ansible.builtin.import_tasks: tasks/unlock.yml

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml

    - name: Verify
      ansible.builtin.import_tasks: tasks/verify_doors.yml
      vars:
        clusterctl_looked_at: "{{ clusterctl_only_services }}"
