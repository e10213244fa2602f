---
# Frees the space that the services in `clusterctl_pruned` no longer need.
- name: Prune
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

    - name: Prune
      ansible.builtin.import_tasks: tasks/prune.yml
