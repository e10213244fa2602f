---
- name: Install the operating system's updates
  base_patch:
    op: install
    family: "{{ clusterctl_node.family }}"
    held: "{{ base_held_packages }}"
    versioned: "{{ base_versioned }}"
    chosen: "{{ base_chosen_packages }}"
    services: "{{ base_patched_services }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_patched

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: "{{ base_patched.report }}"
