---
# The door verify has already learnt the authority of UCP.
- name: Look for missing images
  clusterctl_send:
    to: clusterctl_images
    files: "{{ dtr_archives }}"
  when: dtr_archives | length > 0
  check_mode: true
  register: dtr_images_compared
  changed_when: false
  ignore_errors: true

- name: Compare the replica
  dtr_node:
    operation: compare
    settings: "{{ dtr_settings }}"
    certificate: "{{ lookup('ansible.builtin.file', dtr_certificate_file) if dtr_settings.own_certificate else '' }}"
  register: dtr_compared
  ignore_errors: true

- name: Report the differences
  ansible.builtin.set_fact:
    clusterctl_changes_dtr: "{{ [dtr_images_compared, dtr_compared] | clusterctl_would_change }}"
