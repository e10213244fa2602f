---
# Without that file, the door main founds an empty store afterwards.
- name: Restore the records of the store
  when: volplugin_backup_file is file
  vars:
    volplugin_backup_file: "{{ clusterctl_backup_dir }}/volplugin/store.json"
  block:
    - name: Found a store
      ansible.builtin.include_tasks: main.yml

    - name: Bring the records to the node
      clusterctl_fetch:
        src: "{{ volplugin_backup_file }}"
        to_node: true
      register: volplugin_brought

    - name: Add them to the store
      volplugin_node:
        operation: restore
        settings: "{{ volplugin_settings }}"
        archive: "{{ volplugin_brought.path }}"
