---
- name: Stop the engine and switch the machine off
  clusterctl_reboot:
    halt: true
    wait: "{{ 0 if clusterctl_halts_later | default(false) else base_reboot_wait }}"
    delay: "{{ base_halt_delay if clusterctl_halts_later | default(false) else base_reboot_delay }}"
    lock_wait: "{{ base_lock_wait }}"

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: {v: 1}
