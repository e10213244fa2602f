---
- name: Copy the manager's data
  swarm_data:
    op: save
    cold: "{{ clusterctl_backup_cold | default(false) }}"
    unlock_key: "{{ swarm_unlock_key }}"
    records: "{{ clusterctl_records | default({}) }}"
    wait: "{{ swarm_wait }}"
  register: swarm_saved

- name: Move the copy to the control host
  clusterctl_fetch:
    src: "{{ swarm_saved.path }}"
    dest: "{{ clusterctl_backup_dir }}/swarm/swarm.tar.gz"
  when: swarm_saved.path != ''

- name: Report the copy
  ansible.builtin.set_fact:
    clusterctl_backup_swarm: "{{ swarm_saved.report }}"
