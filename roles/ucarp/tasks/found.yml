---
- name: Check the settings and write the secret
  ansible.builtin.import_tasks: secret.yml

# A node that had the secret already may hold the address. It is left to main, which does not restart all managers at once.
- name: Install ucarp and its watchdog, and run them on the first manager
  clusterctl_unit:
    directories: "{{ ucarp_directories }}"
    files: "{{ ucarp_files }}"
    units: "{{ ucarp_units if inventory_hostname == clusterctl_initiator else ucarp_enabled_units }}"
    inputs: "{{ ucarp_inputs }}"
    settle: 0  # The last task looks at the units again.
    reload: false  # systemd finds new units by itself, and the start of etcd reloads it next.
  when: ucarp_secret_written.changes | length > 0

- name: Wait until all managers are prepared
  ansible.builtin.meta: noop

# Instances that start together all take the address, and need up to two seconds more to agree on one holder.
- name: Give the first manager a head start
  ansible.builtin.meta: noop

- name: Run ucarp and its watchdog
  clusterctl_unit:
    files: "{{ ucarp_files }}"
    units: "{{ ucarp_units }}"
    inputs: "{{ ucarp_inputs }}"
    settle: 0
  when: ucarp_secret_written.changes | length > 0 and inventory_hostname != clusterctl_initiator

- name: Give the units time to fail while other services start
  ansible.builtin.meta: noop

- name: Wait for the last phase
  ansible.builtin.meta: noop

- name: Look whether the units still run
  clusterctl_unit:
    units: "{{ ucarp_units | map('combine', {'restart': false}) | list }}"
  when: ucarp_secret_written.changes | length > 0
  check_mode: true
  changed_when: false
  register: ucarp_running

- name: Report whether the service is complete
  ansible.builtin.set_fact:
    clusterctl_founded_ucarp: "{{ ucarp_running.changes is defined and ucarp_running.changes == [] }}"
