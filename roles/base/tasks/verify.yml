---
- name: Look whether everything is as it was left
  clusterctl_unit:
    files: "{{ base_files }}"
    blocks: "{{ base_needed_blocks }}"
  check_mode: true
  changed_when: false
  register: base_seen

- name: Look at the firewall
  ansible.builtin.import_tasks: compare_firewall.yml

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_base: >-
      {{ clusterctl_hardware | base_verdict(base_seen.changes + base_firewall_seen.changes | default([]), base_host_name)
      | combine({'warnings': base_firewall_seen | base_firewall_failures}) | clusterctl_with_drift }}
