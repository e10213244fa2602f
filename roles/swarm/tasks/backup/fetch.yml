---
- name: Fetch the data
  when: swarm_acts
  block:
    - name: Look for what speaks against the restore
      swarm_volume_backup:
        op: plan
        backup: "{{ swarm_backup }}"
        service: "{{ swarm_backup.service }}"
        to: "{{ swarm_to }}"
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
        leave_data: "{{ swarm_leave_data }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_restore_plan
      when: not swarm_backup.drill and swarm_backup.path | length == 0

    - name: Check the names on the node
      swarm_volume_backup:
        op: examine
        backup: "{{ swarm_backup }}"
        services: "{{ swarm_restore_plan.services | default([]) }}"
        host: "{{ clusterctl_move_to[0] }}"
      delegate_to: "{{ clusterctl_move_to[0] or inventory_hostname }}"
      register: swarm_examined

    - name: Install tar
      clusterctl_packages:
        names: "{{ swarm_examined.lacks.names }}"
        family: "{{ swarm_examined.lacks.family }}"
        lock_wait: "{{ base_lock_wait | default(omit) }}"
      delegate_to: "{{ clusterctl_move_to[0] or inventory_hostname }}"
      when: swarm_examined.lacks | length > 0

    - name: Restore into new volumes
      swarm_volume_backup:
        op: fetch
        store: "{{ clusterctl_volume_dir }}"
        backup: "{{ swarm_backup }}"
      delegate_to: "{{ clusterctl_move_to[0] or inventory_hostname }}"
      register: swarm_fetched

    - name: Name the volumes of a drill
      ansible.builtin.set_fact:
        swarm_volume_notices:
          - code: restored
            message: "the backup is restored on {{ clusterctl_move_to[0] }} as {{ swarm_fetched.names | join(', ') }}"
            hint: "to free its space, run there: docker volume rm {{ swarm_fetched.names | join(' ') }}"
      when: swarm_backup.drill
