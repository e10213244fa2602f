---
- name: Reboot and wait for the new boot
  clusterctl_reboot:
    order: "{{ clusterctl_order | default(clusterctl_run_id) }}"
    wait: "{{ base_reboot_wait }}"
    delay: "{{ base_reboot_delay }}"

- name: Finish the boot
  ansible.builtin.import_tasks: after_boot.yml
