---
- name: Confirm that no member needs the old authority
  ansible.builtin.import_tasks: authority_confirm.yml

- name: Read the member's certificates
  etcd_node:
    operation: show_trust
    settings: "{{ etcd_settings }}"
  register: etcd_shown

- name: Retire the old authority
  etcd_ca:
    operation: finish
    directory: "{{ etcd_ca_directory }}"
    members: "{{ ansible_play_hosts | map('extract', hostvars, ['etcd_shown', 'trust']) | list }}"
    order: "{{ clusterctl_order | default('') }}"
  when: etcd_acts_for_all | bool is true
  delegate_to: localhost
  become: false

- name: Verify the member
  ansible.builtin.import_tasks: verify.yml
