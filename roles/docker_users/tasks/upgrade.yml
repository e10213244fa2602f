---
- name: Converge
  ansible.builtin.import_tasks: main.yml
