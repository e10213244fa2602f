---
- name: Refuse an unknown provider, or two of them
  ansible.builtin.fail:
    msg: "{{ ucarp_provider_problems[0].message }}: {{ ucarp_provider_problems[0].hint }}"
  when: ucarp_provider_problems | length > 0

- name: Refuse settings that ucarp cannot take
  ansible.builtin.assert:
    that:
      - ucarp_group | int >= 1 and ucarp_group | int <= 255
      - ucarp_key | length >= 1 and ucarp_key | length <= 19 and ucarp_key is not search('[^ -~]')
      - ucarp_advskew | int >= 0 and ucarp_advskew | int <= 239
      - service_vip is match('^[0-9]{1,3}([.][0-9]{1,3}){3}$')
    fail_msg: "service_vip must be an IPv4 address, ucarp_vhid 1 to 255, ucarp_secret 1 to 19 printable characters, ucarp_advskew 0 to 239"
    quiet: true

- name: Write the secret
  clusterctl_unit:
    directories: "{{ ucarp_secret_directories }}"
    files: "{{ ucarp_secret_files }}"
  register: ucarp_secret_written
  no_log: true
  failed_when: false

# `no_log` hides the secret above, and would hide the error with it.
- name: Report why the secret could not be written
  ansible.builtin.fail:
    msg: "{{ ucarp_secret_written.msg }}"
  when: ucarp_secret_written.msg is defined

# A bare node with ucarp needs neither, and its commission saves the call.
- name: Refuse a change of the provider, and keep the unit of a new keepalived package off
  ucarp_node:
    operation: prepare
    provider: "{{ ucarp_provider }}"
    alone: "{{ ucarp_alone }}"
    new_package: "{{ ucarp_provider == 'keepalived' and 'keepalived' in clusterctl_installed.installed | default([]) }}"
  when: ucarp_provider != 'ucarp' or 'made ' ~ ucarp_config_directory not in ucarp_secret_written.changes
