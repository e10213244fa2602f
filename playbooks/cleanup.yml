---
# Door `cleanup` of every service, backwards: workers in parallel, after they gave up what they are members of one at a time; then
# managers one at a time. Whoever begins a cluster leaves it last.
- name: Clean up
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_of_turn: "{{ clusterctl_services | clusterctl_in_turn('worker') }}"
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
        leaving: true
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Find out what belongs to the operator
      clusterctl_doors:
        doors: "{{ [clusterctl_machine_role] | clusterctl_door('begin_cleanup', optional=true) }}"
        last: true
      register: clusterctl_bundled

    - name: Keep the findings
      ansible.builtin.set_fact:
      args: "{{ clusterctl_bundled.facts }}"

    - name: Find it out without a bundle
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: begin_cleanup
      when: clusterctl_doors_left | length > 0

    - name: Sort hosts by role
      ansible.builtin.group_by:
        key: clusterctl_role_{{ clusterctl_role }}
      changed_when: false

    - name: One worker after another, where workers are members
      ansible.builtin.include_tasks: tasks/turn.yml
      loop: "{{ clusterctl_turns if clusterctl_role == 'worker' and clusterctl_of_turn else [] }}"
      loop_control: {loop_var: clusterctl_turn}
      vars:
        clusterctl_turn_does: leave.yml
        clusterctl_given_up: "{{ clusterctl_of_turn }}"
        clusterctl_turns: "{{ hostvars | clusterctl_worker_turns(ansible_play_hosts_all) | reverse | list }}"

    - name: All workers
      ansible.builtin.include_tasks: tasks/leave.yml
      when: clusterctl_role == 'worker'
      vars:
        clusterctl_given_up: "{{ clusterctl_services | reject('in', clusterctl_of_turn) | list }}"

    - name: One manager after another
      ansible.builtin.include_tasks: tasks/turn.yml
      loop: "{{ clusterctl_turns if clusterctl_role == 'manager' else [] }}"
      loop_control: {loop_var: clusterctl_turn}
      vars:
        clusterctl_turn_does: leave.yml
        clusterctl_given_up: "{{ clusterctl_services }}"
        clusterctl_turns: >-
          {{ ansible_play_hosts_all | select('in', groups.clusterctl_role_manager) | list | clusterctl_turns(clusterctl_initiator | default(''))
          | reverse | list }}

    # The cleanup has released the node. In the mode `claim`, this step would record the controller's term there again.
    - name: Sync
      ansible.builtin.import_tasks: tasks/sync.yml
      vars:
        clusterctl_gate: "{{ hostvars[inventory_hostname].clusterctl_gate | default('') | regex_replace('^claim', 'ask') }}"
