---
# The guards are renewed before the choice, which needs the map, after it, and when the other copies are no longer in use.
- name: Pin the service
  vars:
    swarm_guard_mode: "{{ clusterctl_guards | default('job') | swarm_guard_mode }}"
    swarm_guard_manager: "{{ swarm_guard_asked }}"
    swarm_guard_leave: []
    swarm_acts: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
    swarm_has_failed: "{{ ansible_play_hosts_all[0] not in ansible_play_hosts }}"
  block:
    - name: Find out where the data is
      ansible.builtin.include_tasks: guard.yml

    - name: Choose the copy that counts
      swarm_guards:
        op: choose
        service: "{{ clusterctl_workloads[0] }}"
        to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to | default([])) }}"
        empty: "{{ clusterctl_start_empty | default(false) }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_chosen
      when: swarm_acts

    - name: Open the way to that copy
      ansible.builtin.include_tasks: guard.yml
      when: not swarm_has_failed

    - name: Start the service there
      swarm_guards:
        op: pin
        service: "{{ clusterctl_workloads[0] }}"
        homes: "{{ swarm_chosen.homes }}"
        empty: "{{ clusterctl_start_empty | default(false) }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
        wait: "{{ swarm_drain_wait }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_pinned
      when: swarm_acts

    - name: Rename the other copies
      ansible.builtin.include_tasks: guard.yml
      when: not swarm_has_failed

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: {v: 1, warnings: "{{ swarm_pinned.notices + hostvars | swarm_guard_notices(ansible_play_hosts_all) }}"}
      when: swarm_acts
