---
# The node is drained by now, and the reboot starts the new programs.
- name: Install the fixes of the cluster's services
  base_patch:
    op: install_services
    family: "{{ clusterctl_node.family }}"
    held: "{{ base_held_packages }}"
    versioned: "{{ base_versioned }}"
    chosen: "{{ base_chosen_packages }}"
    excluded: "{{ base_patch_exclude }}"
    services: "{{ base_patched_services }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_fixed
  when: base_patched_services | length > 0

- name: Reboot and wait for the new boot
  clusterctl_reboot:
    order: "{{ clusterctl_order | default(clusterctl_run_id) }}"
    wait: "{{ base_reboot_wait }}"
    delay: "{{ base_reboot_delay }}"
    hurry: "{{ inventory_hostname in clusterctl_awaited | default([]) }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_rebooted

- name: Report the fixes and the kernel
  ansible.builtin.set_fact:
    clusterctl_report: {v: 1, packages: "{{ base_fixed.report.packages | default([]) }}", warnings: "{{ base_rebooted.findings | default([]) }}"}
  when: base_fixed.report.packages | default([]) | length > 0 or base_rebooted.findings | default([]) | length > 0

- name: Finish the boot
  ansible.builtin.import_tasks: after_boot.yml
