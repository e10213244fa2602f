---
- name: Learn the authority of UCP
  ansible.builtin.include_tasks: trust.yml

- name: Run the vendor's backup
  dtr_node:
    operation: backup
    settings: "{{ dtr_settings }}"
  register: dtr_saved

- name: Bring the archive to the control host
  clusterctl_fetch:
    src: "{{ dtr_saved.path }}"
    dest: "{{ clusterctl_backup_dir }}/dtr/{{ dtr_saved.name }}"
  when: not ansible_check_mode

- name: Report the archive
  ansible.builtin.set_fact:
    clusterctl_backup_dtr: "{{ dtr_saved.report }}"
  when: not ansible_check_mode
