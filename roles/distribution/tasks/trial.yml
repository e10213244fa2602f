---
- name: Begin the uploads
  ansible.builtin.command:
    argv: "{{ distribution_curl + ['--request', 'POST', '--include'] + [distribution_trial_url ~ '/blobs/uploads/'] * 2 }}"
  register: distribution_begun
  changed_when: false

# The layer consists of zero bytes. Ansible would log it as an argument, and fails at that on Debian 13.
- name: Upload the layer
  vars:
    ansible_no_target_syslog: true
  ansible.builtin.command:
    argv: "{{ distribution_put + ['Content-Type: application/octet-stream', distribution_uploads[0] ~ '&digest=' ~ distribution_trial_manifest.layers[0].digest] }}"
    stdin: "{{ distribution_trial_layer }}"
    stdin_add_newline: false
  changed_when: false

- name: Upload the image's settings
  ansible.builtin.command:
    argv: "{{ distribution_put + ['Content-Type: application/octet-stream', distribution_uploads[1] ~ '&digest=' ~ distribution_trial_manifest.config.digest] }}"
    stdin: "{{ distribution_trial_config | to_json }}"
    stdin_add_newline: false
  changed_when: false

- name: Push the manifest
  ansible.builtin.command:
    argv: "{{ distribution_put + ['Content-Type: ' ~ distribution_trial_manifest.mediaType, distribution_trial_url ~ '/manifests/latest'] }}"
    stdin: "{{ distribution_trial_manifest | to_json }}"
    stdin_add_newline: false
  changed_when: false

- name: Pull the manifest and the layer
  ansible.builtin.command:
    argv: >-
      {{ distribution_curl + ['--header', 'Accept: ' ~ distribution_trial_manifest.mediaType, distribution_trial_url ~ '/manifests/latest',
      distribution_trial_url ~ '/blobs/' ~ distribution_trial_manifest.layers[0].digest] }}
  register: distribution_pulled
  changed_when: false
  failed_when: distribution_pulled.stdout != distribution_trial_manifest | to_json ~ distribution_trial_layer
