---
- name: Bring the address to a manager that answers its ports
  vars:
    ucarp_returns: "{{ clusterctl_answered is not defined and clusterctl_answered_before | length > 0 }}"
    ucarp_answered: "{{ [clusterctl_answered] if clusterctl_answered is defined else clusterctl_answered_before }}"
    ucarp_decision: "{{ ucarp_managers_seen | ucarp_after_work(ucarp_answered, ucarp_returns) }}"
  block:
    - name: Look at the managers
      ansible.builtin.import_tasks: look_at_managers.yml

    # The scheduler has already waited for a service that it reports as not back.
    - name: Wait for the ports of programs that are starting
      ansible.builtin.include_tasks: look_at_managers.yml
      vars:
        ucarp_awaiting: "{{ ucarp_managers_seen | ucarp_awaited(ucarp_answered, ucarp_returns) }}"
      when:
        - ucarp_awaiting | length > 0
        - "'not_back' not in (clusterctl_working.warnings | default(clusterctl_scheduling.warnings) | default([])) | map(attribute='code')"

    - name: Move the address, and look again
      ansible.builtin.include_tasks: "{{ ucarp_file }}"
      loop: "{{ ['move.yml', 'look_at_managers.yml'] if ucarp_decision.move else [] }}"
      loop_control: {loop_var: ucarp_file}

    - name: Let drained managers stand back
      ansible.builtin.import_tasks: mark.yml

    # A job that brings its nodes back judges the ports then.
    - name: Note the ports that no longer answer
      ansible.builtin.set_fact:
        clusterctl_closed_ports: "{{ ucarp_decision.findings }}"
      when: ucarp_returns or not clusterctl_job_returns | default(false)
