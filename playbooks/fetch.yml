---
# Downloads the packages for an upgrade of `clusterctl_only_services`, or else the operating system's updates. It installs nothing.
- name: Fetch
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

    - name: Download the packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: fetch
