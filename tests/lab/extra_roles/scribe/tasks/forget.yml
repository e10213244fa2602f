---
- name: Nothing to do
  ansible.builtin.meta: noop
