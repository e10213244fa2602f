---
- name: Look for the mounts that the tasks have used
  swarm_storage:
    op: check
    leave_data: "{{ swarm_leave_data }}"
  register: swarm_local
  failed_when: false

- name: Compare the volumes with the map, and guard them
  ansible.builtin.include_tasks: data/guard_start.yml

- name: Start the tasks
  ansible.builtin.include_tasks: drain/whole_cluster.yml
  vars:
    swarm_step: start

- name: Report why this node stays drained
  ansible.builtin.fail:
    msg: "{{ swarm_local.problem }}"
  when: swarm_local.problem | default('') != ''

- name: End the hold on the volumes
  ansible.builtin.include_tasks: data/release_holders.yml
  when: clusterctl_availability != 'drain' and swarm_local.storage.holders | default(false)

- name: Start the containers that could not start on a drained node
  ansible.builtin.import_tasks: drain/resume_noted.yml
  when: clusterctl_availability == 'active'
