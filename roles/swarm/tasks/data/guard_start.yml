---
# After a shutdown, any manager may be late. Without one, the next step fails and says so.
- name: Wait until this manager has a leader
  swarm_shutdown:
    op: await_leader
    wait: "{{ swarm_wait }}"
  register: swarm_has_leader
  failed_when: false
  when: clusterctl_role == 'manager'

- name: Follow the map
  ansible.builtin.include_tasks: data/guard_orders.yml
  vars:
    swarm_guard_hosts: "{{ ansible_play_hosts }}"
    swarm_guard_result: swarm_local
    swarm_guard_manager: "{{ ansible_play_hosts[0] }}"
  when: hostvars[ansible_play_hosts[0]].swarm_has_leader.changes is defined
