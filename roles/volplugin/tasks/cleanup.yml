---
- name: Leave the store
  ansible.builtin.include_tasks: leave.yml

- name: Remove what the level promises
  volplugin_node:
    operation: wipe
    settings: "{{ volplugin_settings }}"
    level: "{{ clusterctl_cleanup_level | default('state') }}"
