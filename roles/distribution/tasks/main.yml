---
# The door compare runs these tasks in check mode.
- name: Make the account, the folders and the key
  distribution_node:
    op: prepare
    package_unit: "{{ 'docker-registry.service' if 'docker-registry' in clusterctl_installed.own | default([]) else '' }}"
    uid: "{{ distribution_uid }}"
    folder: "{{ distribution_directory if distribution_storage == 'local' else '' }}"  # A share keeps the owner that its server has given it.
  register: distribution_prepared

- name: Sign the certificate
  clusterctl_ca:
    directory: "{{ distribution_pki }}"
    common_name: clusterctl registry
    name: registry
    alternatives: "{{ distribution_names }}"
    csr: "{{ distribution_prepared.csr }}"
    certificate: "{{ distribution_prepared.certificate }}"
  delegate_to: localhost
  become: false
  register: distribution_signed
  when: distribution_prepared.csr != ''

- name: Write the files and run the replica
  distribution_node:
    op: converge
    files: "{{ distribution_files + (distribution_mount_files if distribution_share else []) + (distribution_boot_files if distribution_storage == 'nfs' else []) }}"
    users: "{{ distribution_accounts | to_json }}"
  register: distribution_written
  when: distribution_prepared.csr != ''
