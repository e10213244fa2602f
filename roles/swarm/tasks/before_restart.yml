---
- name: Look whether this manager would come back locked
  clusterctl_swarm:
    op: before_restart
    name: "{{ inventory_hostname }}"
    unlock_key: "{{ swarm_unlock_key }}"
  register: swarm_restart
  when: clusterctl_role == 'manager'

- name: Report why it must not restart
  ansible.builtin.set_fact:
    clusterctl_restart_problem: "{{ swarm_restart.problem }}"
  when: swarm_restart.problem | default({}) | length > 0
