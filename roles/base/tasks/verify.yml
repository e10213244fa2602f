---
- name: Look whether everything is as it was left
  clusterctl_unit:
    files: "{{ base_files }}"
    blocks: "{{ base_needed_blocks }}"
  check_mode: true
  changed_when: false
  register: base_seen

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_base: "{{ clusterctl_hardware | base_verdict(base_seen.changes, base_host_name) | clusterctl_with_drift }}"
