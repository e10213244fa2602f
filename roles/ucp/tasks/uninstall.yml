---
- name: Load the images of the saved version
  clusterctl_send:
    to: clusterctl_images
    files: "{{ ucp_saved_archives }}"
  when: ucp_saved_archives | length > 0
  vars:
    ucp_saved_archives: "{{ image_archives | clusterctl_archives(['ucp', 'mke'], ucp_saved_version) }}"

- name: Remove the former UCP
  ucp_node:
    operation: uninstall
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
    saved_version: "{{ ucp_saved_version }}"
    recovers: "{{ clusterctl_recovers | default(false) }}"
  register: ucp_uninstalled

- name: Report what is lost
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + ucp_uninstalled.notes }}"
