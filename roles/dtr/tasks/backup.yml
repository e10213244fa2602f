---
- name: Learn the authority of UCP
  ansible.builtin.include_tasks: trust.yml

- name: Run the vendor's backup
  dtr_node:
    operation: backup
    settings: "{{ dtr_settings }}"
  register: dtr_saved

- name: Bring the archive to the control host
  when: not ansible_check_mode
  block:
    - name: Fetch the archive
      clusterctl_receive:
        src: "{{ dtr_saved.path }}"
        dest: "{{ clusterctl_backup_dir }}/dtr/{{ dtr_saved.name }}"

    - name: Report the archive
      ansible.builtin.set_fact:
        clusterctl_backup_dtr: "{{ dtr_saved.report }}"
  always:
    - name: Remove the archive from the node
      ansible.builtin.file:
        path: "{{ dtr_saved.path | dirname }}"
        state: absent
