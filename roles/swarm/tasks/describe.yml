---
- name: Describe what is there
  swarm_adoption:
    op: describe
    node: "{{ clusterctl_node }}"
  register: swarm_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_swarm: "{{ swarm_described.description }}"
