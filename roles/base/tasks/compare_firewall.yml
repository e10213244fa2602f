---
- name: Compare the firewall's rules with the cluster's ports
  base_firewall:
    openings: "{{ base_openings }}"
  check_mode: true
  changed_when: false
  register: base_firewall_seen
  when: base_manages_firewall
