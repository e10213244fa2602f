---
# The door compare runs this task in check mode.
- name: Write the files and run the service
  clusterctl_service:
    package_unit: "{{ 'keepalived.service' if 'keepalived' in clusterctl_installed.own | default([]) else '' }}"
    unit: clusterctl-registry-vip.service
    directory: "{{ registry_vip_etc }}"
    directory_mode: "0700"
    files: "{{ registry_vip_files }}"
    programs: [/usr/sbin/keepalived]
  register: registry_vip_written
