---
- name: Do nothing
  ansible.builtin.debug:
    msg: the service has no members to forget
    verbosity: 1
