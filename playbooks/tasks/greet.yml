---
# Gathers the facts of a node. One that does not answer is left out after the first try.
- name: Begin
  clusterctl_node:
  register: clusterctl_begun

- name: Leave out hosts that do not answer
  ansible.builtin.meta: end_host
  when: clusterctl_begun.unreachable | default(false)

- name: Know this node
  ansible.builtin.set_fact:
  args: "{{ clusterctl_begun.facts }}"
