---
# Takes one step, `clusterctl_authority_step`, in the rotation of the certificate authority of the service in `clusterctl_only_services`.
- name: Rotate the authority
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

    # These steps verify the service, and their warnings replace those of the last verify.
    - name: Try the ports
      ansible.builtin.include_tasks: tasks/ports.yml
      when: clusterctl_authority_step in ['create', 'finish']

    - name: Open the door
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: authority
      loop: "{{ clusterctl_services | select('in', clusterctl_only_services) | list }}"
      loop_control: {loop_var: clusterctl_service}
