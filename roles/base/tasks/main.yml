---
- name: Name the node and its managers
  clusterctl_unit:
    files: "{{ base_files }}"
    blocks: "{{ base_blocks }}"

- name: Set the host name
  base_host_name:
    name: "{{ base_host_name }}"
  when: base_host_name != '' and clusterctl_hardware.host_name != base_host_name

- name: Open the cluster's ports in the firewall
  base_firewall:
    openings: "{{ base_openings }}"
    order: "{{ clusterctl_order | default('') }}"
  register: base_opened
  when: base_manages_firewall

- name: Ask for a test of the opened ports
  ansible.builtin.set_fact:
    clusterctl_firewall_opened: true
  when: base_opened is not skipped and (base_opened is changed or base_newcomer)
