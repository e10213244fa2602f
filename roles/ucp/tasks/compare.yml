---
- name: Look for missing images
  clusterctl_send:
    to: clusterctl_images
    files: "{{ ucp_archives }}"
  when: ucp_archives | length > 0
  check_mode: true
  register: ucp_images_compared
  changed_when: false
  ignore_errors: true

- name: Compare UCP on this node
  ucp_node:
    operation: compare
    settings: "{{ ucp_settings }}"
  register: ucp_compared
  ignore_errors: true

- name: Report the differences
  ansible.builtin.set_fact:
    clusterctl_changes_ucp: "{{ [ucp_images_compared, ucp_compared] | clusterctl_would_change }}"
