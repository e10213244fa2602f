---
- name: Bring the archive to the node
  clusterctl_fetch:
    src: "{{ clusterctl_backup_dir }}/ucp/ucp-{{ ucp_uninstalled.version }}.tar"
    to_node: true
  when: ucp_uninstalled.wants_archive
  register: ucp_brought

- name: Run the vendor's restore
  ucp_node:
    operation: reinstall
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
    archive: "{{ ucp_brought.path | default('') }}"
    recovers: "{{ clusterctl_recovers | default(false) }}"
  when: ucp_uninstalled.due
  register: ucp_reinstalled

- name: Report what is left to do
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + ucp_reinstalled.notes | default([]) }}"
