---
- name: Stop the provider and its watchdog
  clusterctl_unit:
    units: "{{ ucarp_stopped_units }}"

# This reads in the configuration which address is ours.
- name: Make sure that the address is gone
  ucarp_node:
    operation: release
    keep: "{{ clusterctl_cleanup_level | default('state') == 'membership' }}"

- name: Remove the units, the scripts and the configuration
  clusterctl_unit:
    units: "{{ ucarp_stopped_units }}"
    absent:
      - /etc/systemd/system/clusterctl-ucarp-watchdog.service
      - /etc/systemd/system/clusterctl-ucarp.service
      - "{{ ucarp_directory }}"
      - "{{ ucarp_config_directory }}"
  when: clusterctl_cleanup_level | default('state') != 'membership'
