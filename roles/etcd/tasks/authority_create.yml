---
- name: Read the member's certificates
  etcd_node:
    operation: show_trust
    settings: "{{ etcd_settings }}"
  register: etcd_shown

- name: Create the new authority, unless a rotation is under way
  etcd_ca:
    operation: begin
    directory: "{{ etcd_ca_directory }}"
    members: "{{ ansible_play_hosts | map('extract', hostvars, ['etcd_shown', 'trust']) | list }}"
    order: "{{ clusterctl_order | default('') }}"
    keep: "{{ etcd_keep_old_ca }}"
    authority_days: "{{ etcd_ca_days }}"
  when: etcd_acts_for_all | bool is true
  delegate_to: localhost
  become: false

- name: Report that the rotation has begun
  ansible.builtin.import_tasks: verify.yml
