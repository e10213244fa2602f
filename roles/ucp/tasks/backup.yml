---
- name: Run the vendor's backup
  ucp_node:
    operation: backup
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
  register: ucp_saved

- name: Bring the archive to the control host
  when: not ansible_check_mode
  block:
    - name: Fetch the archive
      clusterctl_receive:
        src: "{{ ucp_saved.path }}"
        dest: "{{ clusterctl_backup_dir }}/ucp/{{ ucp_saved.name }}"

    - name: Report the archive
      ansible.builtin.set_fact:
        clusterctl_backup_ucp: "{{ ucp_saved.report }}"
  always:
    - name: Remove the archive from the node, unless an upgrade follows
      ansible.builtin.file:
        path: "{{ ucp_saved.path }}"
        state: absent
      when: ucp_saved.temporary

- name: Wait for a UCP that the backup has stopped
  ucp_node:
    operation: settle
    settings: "{{ ucp_settings }}"
  when: ucp_saved.stopped | default(false)
