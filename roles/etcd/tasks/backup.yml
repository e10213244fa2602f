---
- name: Take a snapshot
  etcd_node:
    operation: save
    settings: "{{ etcd_settings }}"
    cold: "{{ clusterctl_backup_cold | default(false) }}"
  register: etcd_saved

- name: Move the snapshot to the control host
  clusterctl_fetch:
    src: "{{ etcd_saved.paths[etcd_file] }}"
    dest: "{{ clusterctl_backup_dir }}/etcd/{{ etcd_file }}"
  loop: "{{ etcd_saved.report.files }}"
  loop_control: {loop_var: etcd_file}

- name: Report the snapshot
  ansible.builtin.set_fact:
    clusterctl_backup_etcd: "{{ etcd_saved.report }}"
