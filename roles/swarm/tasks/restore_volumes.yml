---
# The first host of the play leads. Nothing that a service uses changes before all data has arrived.
- name: Restore the volumes
  vars:
    swarm_acts: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
    swarm_has_failed: "{{ ansible_play_hosts_all[0] not in ansible_play_hosts }}"
    swarm_backup: "{{ hostvars[ansible_play_hosts_all[0]].swarm_found.backup }}"
    swarm_to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to) }}"
    swarm_step: "{{ clusterctl_restore_step | default('both') }}"
  block:
    - name: Find the backup
      swarm_volume_backup:
        op: find
        store: "{{ clusterctl_volume_dir }}"
        service: "{{ clusterctl_workloads[0] }}"
      register: swarm_found
      when: swarm_acts

    - name: Bring the data to the node
      ansible.builtin.include_tasks: restore_volumes_fetch.yml
      when: not swarm_has_failed and swarm_step != 'switch'

    - name: Give it to the services
      ansible.builtin.include_tasks: restore_volumes_switch.yml
      when: not swarm_has_failed and swarm_step != 'fetch' and not swarm_backup.drill

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: {v: 1, warnings: "{{ swarm_volume_notices | default([]) + hostvars | swarm_guard_notices(ansible_play_hosts_all) }}"}
      when: swarm_acts
