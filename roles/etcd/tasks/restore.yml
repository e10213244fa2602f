---
# Without a snapshot, the door main founds an empty cluster afterwards.
- name: Restore from the snapshot
  when: etcd_backup_file is file
  vars:
    etcd_backup_file: "{{ clusterctl_backup_dir }}/etcd/snapshot.db"
    etcd_gone: "{{ clusterctl_lost | default([]) | map(attribute='name') | reject('in', clusterctl_managers) | list }}"
  block:
    - name: Revoke what the lost members hold
      ansible.builtin.include_tasks: revoke.yml
      when: etcd_gone | length > 0

    - name: Get a key
      ansible.builtin.import_tasks: key.yml

    - name: Get a certificate
      ansible.builtin.import_tasks: certificate.yml

    - name: Bring the snapshot to the node
      clusterctl_fetch:
        src: "{{ etcd_backup_file }}"
        to_node: true
      register: etcd_brought

    - name: Make the member's data from the snapshot
      etcd_node:
        operation: restore
        settings: "{{ etcd_settings }}"
        snapshot:
          path: "{{ etcd_brought.path }}"
          sha256: "{{ etcd_brought.sha256 }}"
          version: "{{ clusterctl_saved.etcd.version | default('') }}"
        certificate: "{{ etcd_signed.certificate }}"
        authority: "{{ etcd_signed.authority }}"
        revoked: "{{ etcd_signed.revoked }}"
