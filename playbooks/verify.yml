---
# Door `verify` of every service of every target; a host fails when one of its services is not healthy.
- name: Verify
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

    - name: Try the ports
      ansible.builtin.import_tasks: tasks/ports.yml

    - name: Verify
      ansible.builtin.import_tasks: tasks/verify_services.yml

    - name: Show warnings
      ansible.builtin.debug:
        msg: "{{ clusterctl_warned }}"
      vars:
        clusterctl_warned: "{{ hostvars[inventory_hostname] | clusterctl_verify_warnings }}"
      when: clusterctl_warned | length > 0

    - name: Report unhealthy services
      ansible.builtin.fail:
        msg: "{{ clusterctl_unhealthy | join('; ') }}"
      vars:
        clusterctl_unhealthy: "{{ hostvars[inventory_hostname] | clusterctl_unhealthy(clusterctl_services | clusterctl_select(clusterctl_only_services | default([]))) }}"
      when: clusterctl_unhealthy | length > 0
