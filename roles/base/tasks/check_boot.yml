---
# A survey has no time to wait for a package manager.
- name: Look for what would keep the machine from booting
  base_boot:
    name: "{{ inventory_hostname }}"
    lock_wait: "{{ base_lock_wait if clusterctl_before_boot is defined else 0 }}"
  register: base_boot_seen
  when: inventory_hostname in clusterctl_booted | default([]) or clusterctl_before_boot is defined

- name: Report why it may not boot
  ansible.builtin.set_fact:
    clusterctl_boot_problem: "{{ base_boot_seen.problem }}"
  when: base_boot_seen.problem | default({}) | length > 0
