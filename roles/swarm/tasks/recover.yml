---
- name: Keep the data of the tasks
  ansible.builtin.import_tasks: recovery/keep_task_data.yml

# The other nodes have tried the same in the door detour.
- name: Stop if a node would lose a volume
  ansible.builtin.fail:
    msg: "{{ swarm_refusals | first }}"
  vars:
    swarm_refusals: "{{ hostvars | swarm_volume_refusals }}"
  when: "'swarm' not in clusterctl_intact | default([]) and swarm_refusals | length > 0"

- name: Note the containers that belong to no service
  swarm_containers:
    op: note
  register: swarm_plain_noted
  failed_when: swarm_plain_noted.code is defined
  when: "'swarm' not in clusterctl_intact | default([])"

- name: Make this manager the only one
  swarm_recovery:
    op: force
    address: "{{ clusterctl_node.address }}"
    port: "{{ swarm_port }}"
    unlock_key: "{{ swarm_unlock_key }}"
    wait: "{{ swarm_wait }}"
  when: "'swarm' not in clusterctl_intact | default([])"

# The scheduler replaces the tasks of a member as soon as it is removed.
- name: Remove the lost members
  ansible.builtin.import_tasks: forget.yml
  vars:
    swarm_may_return: true

- name: Report the services whose data is on the lost members
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_removed.notices }}"
  when: swarm_removed.notices | default([]) | length > 0

- name: Remove dead managers that were never adopted
  clusterctl_swarm:
    op: remove
    members: "{{ swarm_strangers }}"
    renew_tokens: true
    wait: "{{ swarm_wait }}"
  vars:
    swarm_strangers: "{{ hostvars | swarm_dead_strangers(inventory_hostname) }}"
  when: swarm_strangers | length > 0
