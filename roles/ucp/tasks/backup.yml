---
- name: Run the vendor's backup
  ucp_node:
    operation: backup
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
  register: ucp_saved

- name: Bring the archive to the control host
  clusterctl_fetch:
    src: "{{ ucp_saved.path }}"
    dest: "{{ clusterctl_backup_dir }}/ucp/{{ ucp_saved.name }}"
    keep: "{{ not ucp_saved.temporary }}"
  when: not ansible_check_mode

- name: Report the archive
  ansible.builtin.set_fact:
    clusterctl_backup_ucp: "{{ ucp_saved.report }}"
  when: not ansible_check_mode

- name: Wait for a UCP that the backup has stopped
  ucp_node:
    operation: settle
    settings: "{{ ucp_settings }}"
  when: ucp_saved.stopped | default(false)
