---
- name: Look for a swarm on the other new managers
  clusterctl_swarm:
  delegate_to: "{{ item }}"
  loop: "{{ clusterctl_managers | reject('eq', inventory_hostname) | list }}"
  register: swarm_elsewhere

- name: Bring the archive to the node
  clusterctl_fetch:
    src: "{{ clusterctl_backup_dir }}/swarm/swarm.tar.gz"
    to_node: true
  register: swarm_brought

- name: Start the swarm from the archive
  swarm_data:
    op: restore
    archive: "{{ swarm_brought.path }}"
    sha256: "{{ swarm_brought.sha256 }}"
    unlock_key: "{{ swarm_unlock_key }}"
    force: "{{ clusterctl_restore_forced | default(false) }}"
    begun: "{{ swarm_elsewhere.results | rejectattr('state', 'eq', 'inactive') | map(attribute='item') | list }}"
    name: "{{ inventory_hostname }}"
    saved_by: "{{ clusterctl_saved.swarm.node | default('') }}"
    new_managers: "{{ clusterctl_managers }}"
    address: "{{ clusterctl_node.address }}"
    data_address: "{{ swarm_data_address }}"
    port: "{{ swarm_port }}"
    managers: "{{ hostvars | swarm_addresses(clusterctl_managers) }}"
    members: "{{ clusterctl_lost | default([]) | swarm_lost }}"
    faults: "{{ 'loses_data_from' | swarm_engine_faults }}"
    leave_data: "{{ swarm_leave_data }}"
    records: "{{ clusterctl_records | default({}) }}"
    wait: "{{ swarm_wait }}"
  register: swarm_restored

- name: Report what waits for the lost managers
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_restored.notices }}"
