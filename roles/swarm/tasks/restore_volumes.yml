---
# The first host of the play leads. Nothing that a service uses changes before all data has arrived.
- name: Restore the volumes
  vars:
    swarm_acts: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
    swarm_has_failed: "{{ ansible_play_hosts_all[0] not in ansible_play_hosts }}"
    swarm_backup: "{{ hostvars[ansible_play_hosts_all[0]].swarm_selected.backup }}"
    swarm_to: "{{ hostvars | swarm_all_scheduled(clusterctl_move_to) }}"
    swarm_step: "{{ clusterctl_restore_step | default('both') }}"
  block:
    - name: Find the backup
      swarm_volume_backup:
        op: find
        store: "{{ clusterctl_volume_dir }}"
      register: swarm_found
      when: swarm_acts

    - name: Describe the volumes
      swarm_guards:
        op: survey
      register: swarm_guarded
      failed_when: false
      ignore_unreachable: true
      when: not swarm_has_failed

    - name: Choose the volumes
      swarm_volume_backup:
        op: select
        backup: "{{ swarm_found.backup }}"
        host: "{{ clusterctl_move_to[0] }}"
        hosts: "{{ hostvars | swarm_hosts_by_id(ansible_play_hosts, 'swarm_guarded') }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_selected
      when: swarm_acts

    - name: Bring the data to the node
      ansible.builtin.include_tasks: backup/fetch.yml
      when: not swarm_has_failed and swarm_step != 'switch'

    - name: Give it to the services
      ansible.builtin.include_tasks: backup/switch.yml
      when: not swarm_has_failed and swarm_step != 'fetch' and not swarm_backup.drill and swarm_backup.path | length == 0

    - name: Put one path back
      swarm_volume_backup:
        op: install_path
        backup: "{{ swarm_backup }}"
        host: "{{ clusterctl_move_to[0] }}"
      delegate_to: "{{ clusterctl_move_to[0] or inventory_hostname }}"
      register: swarm_put_back
      when: swarm_acts and swarm_step != 'fetch' and not swarm_backup.drill and swarm_backup.path | length > 0

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report:
          v: 1
          warnings: >-
            {{ (swarm_selected.notices if swarm_step != 'fetch' or swarm_backup.drill else [])
               + swarm_put_back.notices | default([])
               + swarm_volume_notices | default([]) + hostvars | swarm_guard_notices(ansible_play_hosts_all) }}
      when: swarm_acts
