---
- name: Learn the authority of UCP
  ansible.builtin.include_tasks: trust.yml

- name: Load images
  ansible.builtin.include_tasks: images.yml
  when: not clusterctl_recovers | default(false)

- name: Start what is stopped
  dtr_node:
    operation: revive
    settings: "{{ dtr_settings }}"

- name: Choose the node that repairs
  ansible.builtin.set_fact:
    dtr_repairer: "{{ hostvars | clusterctl_worker_turns(ansible_play_hosts) | first }}"

- name: Keep the registry's data if a replica has it
  dtr_node:
    operation: repair
    settings: "{{ dtr_settings }}"
    saved: "{{ dtr_in_backup }}"
    force: "{{ clusterctl_restore_forced | default(false) }}"
    recovers: "{{ clusterctl_recovers | default(false) }}"
  when: dtr_repairer == inventory_hostname
  register: dtr_repaired

- name: Restore the backup
  when: dtr_repaired.wants_archive | default(false)
  vars:
    dtr_saved_archives: "{{ image_archives | default([], true) | clusterctl_archives(['dtr', 'msr'], dtr_in_backup.version) }}"
  block:
    - name: Load the images of the saved version
      clusterctl_send:
        to: clusterctl_images
        files: "{{ dtr_saved_archives }}"
      when: dtr_saved_archives | length > 0

    - name: Pull the images of the saved version from the mirror
      dtr_node:
        operation: images
        settings: "{{ dtr_settings | combine({'version': dtr_in_backup.version}) }}"
      when: dtr_image | length > 0

    - name: Bring the archive to the node
      clusterctl_fetch:
        src: "{{ clusterctl_backup_dir }}/dtr/dtr-{{ dtr_in_backup.version }}.tar"
        to_node: true
      register: dtr_brought

    - name: Run the vendor's restore
      dtr_node:
        operation: restore
        settings: "{{ dtr_settings }}"
        saved: "{{ dtr_in_backup }}"
        archive: "{{ dtr_brought.path }}"
      register: dtr_restored

- name: Go no further without a registry
  ansible.builtin.fail:
    msg: "not attempted: {{ dtr_repairer }} could not bring the registry back"
  when: dtr_repairer not in ansible_play_hosts

- name: Report what is lost
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + dtr_repaired.notes | default([]) + dtr_restored.notes | default([]) }}"
