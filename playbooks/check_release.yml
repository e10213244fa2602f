---
# Read-only: fails if a release would lock the owner out, or would leave work of clusterctl unfinished.
- name: Check the release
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

    - name: Check the release
      ansible.builtin.import_tasks: tasks/check_release.yml
