---
# Installs the operating system's updates, except those of the services that have a version, and reports whether a reboot is due.
- name: Patch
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

    - name: Note what works
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: note
      loop: "{{ clusterctl_services | clusterctl_schedulers if clusterctl_worked is defined else [] }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Install the updates
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: patch

    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml

    # If a reboot follows, its last stage does this.
    - name: Wait until it works again
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: return
      loop: "{{ clusterctl_services | clusterctl_schedulers if clusterctl_worked is defined else [] }}"
      loop_control: {loop_var: clusterctl_service}
      when: clusterctl_no_reboot | default(false) or not clusterctl_report.needs_reboot | default(false)
