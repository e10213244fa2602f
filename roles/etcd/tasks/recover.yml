---
- name: Make the member the only one
  etcd_node:
    operation: recover
    settings: "{{ etcd_settings }}"
  when: "'etcd' not in clusterctl_intact | default([])"

- name: Remove the lost members
  ansible.builtin.import_tasks: forget.yml
