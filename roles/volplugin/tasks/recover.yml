---
- name: Make the member of the store the only one
  etcd_node:
    operation: recover
    settings: "{{ volplugin_member_settings }}"
  when: "'volplugin' not in clusterctl_intact | default([])"

- name: Remove the lost members
  ansible.builtin.import_tasks: forget.yml
