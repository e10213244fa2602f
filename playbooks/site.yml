---
# Converge: door `main` of every service of every target. See docs/run-contract.md.
- name: Prepare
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

    - name: Sort hosts by role
      ansible.builtin.group_by:
        key: clusterctl_role_{{ clusterctl_role }}
      changed_when: false

    - name: Install packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_machine_role }}"
        tasks_from: packages

    # The controller cannot know what the packages brought.
    - name: Let the manager with the oldest release begin a new cluster
      ansible.builtin.set_fact:
        clusterctl_initiator: "{{ hostvars | clusterctl_founder(inventory_hostname) }}"
      when: clusterctl_initiator | default('') != ''

    - name: Converge what needs no cluster
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: main
      loop: >-
        {{ clusterctl_services | reject('in', clusterctl_services | clusterctl_clustered) | list
        | clusterctl_select(clusterctl_only_services | default([])) }}
      loop_control: {loop_var: clusterctl_service}

# Managers and workers are one play: Ansible ends the playbook when all hosts of a play have failed, and then nobody would say
# that the workers were not attempted.
- name: Cluster
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_of_cluster: "{{ clusterctl_services | clusterctl_clustered }}"
    # The first manager has everything before another one begins. The others take turns only for what counts members.
    clusterctl_of_turn: >-
      {{ clusterctl_of_cluster if clusterctl_initiator | default('') == inventory_hostname
      else clusterctl_of_cluster | clusterctl_in_turn(clusterctl_role) }}
    clusterctl_out_of_turn: "{{ clusterctl_of_cluster | reject('in', clusterctl_of_turn) | list }}"
  tasks:
    - name: One manager after another
      ansible.builtin.include_tasks: tasks/turn.yml
      loop: "{{ clusterctl_turns if clusterctl_role == 'manager' else [] }}"
      loop_control: {loop_var: clusterctl_turn}
      vars:
        clusterctl_turn_does: join.yml
        clusterctl_joining: "{{ clusterctl_of_turn }}"
        clusterctl_turns: >-
          {{ ansible_play_hosts_all | select('in', groups.clusterctl_role_manager) | list | clusterctl_turns(clusterctl_initiator | default('')) }}

    - name: What managers need no turn for
      ansible.builtin.include_tasks: tasks/join.yml
      when: clusterctl_role == 'manager' and clusterctl_initiator | default('') != inventory_hostname
      vars:
        clusterctl_joining: "{{ clusterctl_out_of_turn }}"

    - name: All workers
      ansible.builtin.include_tasks: tasks/join.yml
      when: clusterctl_role == 'worker'
      vars:
        clusterctl_joining: "{{ clusterctl_out_of_turn }}"

    - name: One worker after another, where workers are members
      ansible.builtin.include_tasks: tasks/turn.yml
      loop: "{{ clusterctl_turns if clusterctl_role == 'worker' and clusterctl_of_turn else [] }}"
      loop_control: {loop_var: clusterctl_turn}
      vars:
        clusterctl_turn_does: join.yml
        clusterctl_joining: "{{ clusterctl_of_turn }}"
        clusterctl_turns: "{{ hostvars | clusterctl_worker_turns(ansible_play_hosts_all) }}"
