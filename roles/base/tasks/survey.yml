---
- name: List what a wipe would delete
  clusterctl_ownership:
    op: check
    existing: wipe
    controller: "{{ clusterctl_controller_id | default('') }}"
    order: "{{ clusterctl_order | default('') }}"
    docker_data_root: "{{ base_docker_data_root }}"
    etcd_data_dir: "{{ base_etcd_data_dir }}"
  register: base_held
  when: clusterctl_existing | default('') == 'wipe' and not clusterctl_adopted | default(false)

- name: Report the list
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ base_held.notes }}"
  when: base_held is not skipped

- name: List the ports that a commission would open
  base_firewall:
    openings: "{{ base_openings }}"
  check_mode: true
  changed_when: false
  register: base_firewall_seen
  when: base_manages_firewall and base_newcomer

- name: Report the ports
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + base_firewall_seen | base_firewall_notices(true) + base_firewall_obstacles }}"
  when: base_firewall_seen is not skipped

- name: Ask whether the machine can boot
  ansible.builtin.import_tasks: check_boot.yml

- name: List the updates that a patch would install
  base_patch:
    op: survey
    family: "{{ clusterctl_node.family }}"
    held: "{{ base_held_packages }}"
    versioned: "{{ base_versioned }}"
    chosen: "{{ base_chosen_packages }}"
    excluded: "{{ base_patch_exclude }}"
    services: "{{ base_patched_services }}"
    remove_old_kernels: "{{ clusterctl_remove_old_kernels | default(false) }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_surveyed
  when: inventory_hostname in clusterctl_patched | default([])

- name: Report the updates
  ansible.builtin.set_fact:
    clusterctl_updates: "{{ base_surveyed.updates }}"
  when: base_surveyed is not skipped

- name: Look at what else the host runs
  base_host:
    op: survey
    drained: "{{ inventory_hostname in base_drained }}"
    patched: "{{ inventory_hostname in clusterctl_patched | default([]) + clusterctl_booted | default([]) }}"
    blocks_unattended: "{{ base_block_unattended_upgrades }}"
  register: base_host_surveyed
  when: inventory_hostname in base_drained + clusterctl_patched | default([]) + clusterctl_booted | default([])

- name: Report what the job will meet
  ansible.builtin.set_fact:
    clusterctl_foreseen: "{{ base_surveyed.findings | default([]) + base_host_surveyed.findings }}"
  when: base_host_surveyed is not skipped
