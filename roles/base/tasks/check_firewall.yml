---
- name: Look at the firewall
  ansible.builtin.import_tasks: compare_firewall.yml

- name: Add the findings about the firewall
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + (base_firewall_obstacles if base_newcomer else []) }}"
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + base_firewall_seen | base_firewall_notices(base_newcomer) }}"
  when: base_firewall_seen is not skipped
