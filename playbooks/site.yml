---
# Converge: door `main` of every service of every target. See docs/dev/run-contract.md.
- name: Prepare
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_selected: "{{ clusterctl_services | clusterctl_select(clusterctl_due_services | default(clusterctl_only_services | default([]), true)) }}"
    clusterctl_standalone: "{{ clusterctl_selected | reject('in', clusterctl_services | clusterctl_clustered) | list }}"
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
        converges: true
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Install packages and converge the bundled services that need no cluster
      clusterctl_doors:
        doors: >-
          {{ [clusterctl_machine_role] | clusterctl_door('packages') + clusterctl_standalone | clusterctl_door('main')
          + clusterctl_services | clusterctl_schedulers | clusterctl_door('unlock') }}
        in_order: true
        last: true
      register: clusterctl_bundled

    - name: Keep the results
      ansible.builtin.set_fact:
      args: "{{ clusterctl_bundled.facts }}"

    # Even a skipped task takes time for each host. Ending the play costs nothing.
    - name: End if everything was bundled and no firewall was opened
      ansible.builtin.meta: end_play
      when: not hostvars | clusterctl_any(ansible_play_hosts, 'clusterctl_doors_left', 'clusterctl_firewall_opened')

    - name: Prepare what could not be bundled
      ansible.builtin.include_tasks: tasks/prepare.yml
      when: clusterctl_doors_left | length > 0

    - name: End unless a firewall was opened
      ansible.builtin.meta: end_play
      when: not hostvars | clusterctl_any(ansible_play_hosts, 'clusterctl_firewall_opened')

    - name: Try the ports behind the opened firewalls
      ansible.builtin.include_tasks: tasks/opened_ports.yml

- name: Found
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_selected: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
  tasks:
    - name: End unless the cluster is new
      ansible.builtin.meta: end_play
      when: clusterctl_initiator | default('') == ''

    - name: Found a new cluster on all nodes at once
      ansible.builtin.import_tasks: tasks/found.yml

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
    - name: End if the founding has left nothing to do
      ansible.builtin.meta: end_play
      when:
        - clusterctl_founded | default(false)
        - ansible_play_hosts_all | map('extract', hostvars) | map(attribute='clusterctl_founded', default=false) | reject | list == []
        - clusterctl_initiator in ansible_play_hosts

    - name: Sort hosts by role
      ansible.builtin.group_by:
        key: clusterctl_role_{{ clusterctl_role }}
      changed_when: false

    # The controller cannot know what the packages brought.
    - name: Let the manager with the oldest release begin a new cluster
      ansible.builtin.set_fact:
        clusterctl_initiator: "{{ hostvars | clusterctl_founder(inventory_hostname) }}"
      when: clusterctl_initiator | default('') != ''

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

- name: Verify in the same run
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  ignore_unreachable: true
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_outlasts_cancel: true  # The nodes have converged, and must not count as left halfway.
  tasks:
    - name: Sync and verify
      ansible.builtin.import_tasks: tasks/verify_within.yml
