---
# Waits until PostgreSQL's replica streams, and has replayed all that the primary had written when the wait began.
# Set the addresses database_primary and database_replica, and database_user, who needs the role pg_monitor.
# The controller needs psql, and the password in the file pgpass beside this one, with mode 0600.
- name: Ask PostgreSQL from the controller
  delegate_to: localhost
  become: false
  environment:
    PGUSER: "{{ database_user }}"
    PGDATABASE: postgres
    PGPASSFILE: "{{ clusterctl_site_dir }}/pgpass"
    PGCONNECT_TIMEOUT: "5"
  block:
    - name: Read the primary's position
      ansible.builtin.command:
        argv: [psql, -wXAt, --host, "{{ database_primary }}", --command, select pg_current_wal_flush_lsn()]
      register: database_position
      changed_when: false
      until: database_position.rc == 0
      retries: "{{ database_tries | default(150) }}"
      delay: 2

    # The primary would go on listing a replica for a while after its death, so the replica itself is asked.
    - name: Wait until the replica has caught up
      ansible.builtin.command:
        argv: [psql, -wXAt, --host, "{{ database_replica }}", --set, "position={{ database_position.stdout }}"]
        stdin: >-
          select case when not exists (select from pg_stat_wal_receiver where status = 'streaming') then 'the replica does not stream'
          when pg_last_wal_replay_lsn() < :'position' then 'the replica is behind' else 'caught up' end
      register: database_state
      changed_when: false
      until: database_state.stdout == 'caught up'
      retries: "{{ database_tries | default(150) }}"
      delay: 2
