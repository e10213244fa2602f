---
- name: Read the records of the store
  volplugin_node:
    operation: save
    settings: "{{ volplugin_settings }}"
  register: volplugin_saved

- name: Move them to the control host
  clusterctl_fetch:
    src: "{{ volplugin_saved.path }}"
    dest: "{{ clusterctl_backup_dir }}/volplugin/store.json"

- name: Report the records
  ansible.builtin.set_fact:
    clusterctl_backup_volplugin: "{{ volplugin_saved.report }}"
