---
# Read-only: reports what runs on machines that are no nodes yet, and the variables under which the roles would leave it as it is.
- name: Describe
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Describe the machine without starting anything
      environment: {CLUSTERCTL_LOOKING: "1"}  # With this, no module connects to a stopped engine, which its socket would start.
      block:
        - name: Begin
          clusterctl_node:
            stranger: true
          register: clusterctl_begun

        - name: Know this node
          ansible.builtin.set_fact:
          args: "{{ clusterctl_begun.facts }}"

        - name: Describe the bundled services
          clusterctl_doors:
            doors: "{{ clusterctl_services | clusterctl_door('describe', optional=true) }}"
            last: true
          register: clusterctl_bundled

        - name: Keep the findings
          ansible.builtin.set_fact:
          args: "{{ clusterctl_bundled.facts }}"

        - name: Describe the other services
          ansible.builtin.include_role:
            name: "{{ clusterctl_left_door.service }}"
            tasks_from: describe
          loop: "{{ clusterctl_doors_left }}"
          loop_control: {loop_var: clusterctl_left_door}

        - name: Report
          ansible.builtin.set_fact:
            clusterctl_report: "{{ hostvars[inventory_hostname] | clusterctl_description }}"
