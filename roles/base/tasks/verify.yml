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

- name: Look for updates
  base_patch:
    op: verify
    family: "{{ clusterctl_node.family }}"
    held: "{{ base_held_packages }}"
    versioned: "{{ base_versioned }}"
    chosen: "{{ base_chosen_packages }}"
    excluded: "{{ base_patch_exclude }}"
    blocks_unattended: "{{ base_block_unattended_upgrades }}"
    lock_wait: "{{ base_lock_wait }}"
    refresh: "{{ base_refresh_package_lists | bool and not clusterctl_looking | default(false) }}"
  register: base_updates_seen
  failed_when: false
  when: base_seeks_updates | bool is true

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_base: >-
      {{ clusterctl_hardware | base_verdict(base_seen.changes + base_firewall_seen.changes | default([]), base_host_name)
      | combine(base_updates_found, {'warnings': base_firewall_seen | base_firewall_failures + base_updates_found.warnings}) | clusterctl_with_drift }}
  vars:
    base_updates_failure:
      warnings:
        - {code: updates_unknown, message: "pending updates are not known: {{ base_updates_seen.msg | default('') }}", hint: repair the node's package sources}
    base_updates_left_out: {warnings: [], unseen: "{{ base_update_codes | difference(base_mended_codes) if base_watch_updates | bool else [] }}"}
    base_updates_found: "{{ base_updates_seen.found | default(base_updates_failure) if base_seeks_updates | bool else base_updates_left_out }}"
