---
- name: Bring programs and firewall
  volplugin_node: &prepare
    operation: prepare
    settings: "{{ volplugin_settings }}"
    proxies: "{{ env | default({}) }}"
  register: volplugin_prepared

# Only when it is a file there, and this node does not have the release.
- name: Bring the archive from the control host
  ansible.builtin.copy:
    src: "{{ volplugin_source }}"
    dest: "{{ volplugin_prepared.upload }}"
    mode: "0600"
  when: volplugin_prepared.upload | length > 0

- name: Install what was brought
  volplugin_node: *prepare
  when: volplugin_prepared.upload | length > 0

- name: Run a member of the store
  ansible.builtin.include_tasks: store.yml
  when: clusterctl_role == 'manager'

- name: Give up the member that a former manager has
  ansible.builtin.include_tasks: leave.yml
  when: clusterctl_role != 'manager' and volplugin_prepared.has_store

- name: Run volplugin
  volplugin_node:
    operation: run
    settings: "{{ volplugin_settings }}"
    store_waits: "{{ clusterctl_role == 'manager' and volplugin_member_runs.msg | default('') | length > 0 }}"
