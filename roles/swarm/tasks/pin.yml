---
# The guards are renewed before the choice, which needs the map. If they may change, that is repeated after it, and when the other copies are
# no longer in use.
- name: Pin the services
  vars:
    swarm_guard_mode: "{{ clusterctl_guards | default('job') | swarm_guard_mode }}"
    swarm_guard_manager: "{{ swarm_guard_asked }}"
    swarm_guard_leave: []
    swarm_guard_paths: "{{ hostvars[ansible_play_hosts_all[0]].swarm_guards_asked.paths | default([]) }}"
    swarm_acts: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
    swarm_guards_may_change: "{{ ansible_play_hosts_all[0] in ansible_play_hosts and hostvars[ansible_play_hosts_all[0]].swarm_chosen.may_change }}"
  block:
    - name: Ask which folders the services bind
      swarm_guards:
        op: ask
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_guards_asked
      when: swarm_acts

    - name: Find out where the data is
      ansible.builtin.include_tasks: data/guard.yml

    - name: Look for copies that the chosen node has renamed
      swarm_guards:
        op: find_given_up
        services: "{{ clusterctl_workloads }}"
        to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to) }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_given_up
      when: swarm_acts and clusterctl_move_to | default([]) | length > 0 and not clusterctl_start_empty | default(false)

    - name: Choose
      block:
        - name: Give them their names back
          swarm_guards:
            op: take_back
            copies: "{{ swarm_given_up.copies }}"
            host: "{{ clusterctl_move_to[0] }}"
          delegate_to: "{{ clusterctl_move_to | default([]) | first | default('') or inventory_hostname }}"
          register: swarm_taken_back
          when: swarm_given_up.copies | default({}) | length > 0

        - name: Choose the copy that counts
          swarm_guards:
            op: choose
            services: "{{ clusterctl_workloads }}"
            to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to | default([])) }}"
            empty: "{{ clusterctl_start_empty | default(false) }}"
            storage: >-
              {{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded'])
              | combine(hostvars | swarm_volumes([inventory_hostname], ['swarm_taken_back'])) }}
          delegate_to: "{{ swarm_guard_asked }}"
          register: swarm_chosen
          when: swarm_acts
      always:
        - name: Let the node take tasks again after a failure
          swarm_guards:
            op: lead
          delegate_to: "{{ swarm_guard_asked }}"
          failed_when: false
          when: swarm_given_up.copies | default({}) | length > 0 and swarm_chosen.homes is not defined

    - name: Open the way to that copy
      ansible.builtin.include_tasks: data/guard.yml
      when: swarm_guards_may_change

    - name: Start the services there
      swarm_guards:
        op: pin
        services: "{{ clusterctl_workloads }}"
        homes: "{{ swarm_chosen.homes }}"
        empty: "{{ clusterctl_start_empty | default(false) }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
        wait: "{{ swarm_drain_wait }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_pinned
      when: swarm_acts

    - name: Rename the other copies
      ansible.builtin.include_tasks: data/guard.yml
      when: swarm_guards_may_change

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report:
          v: 1
          warnings: "{{ swarm_taken_back.notices | default([]) + swarm_pinned.notices + hostvars | swarm_guard_notices(ansible_play_hosts_all) }}"
      when: swarm_acts
