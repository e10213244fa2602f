---
- name: Name the node and its managers
  clusterctl_unit:
    files: "{{ base_files }}"
    blocks: "{{ base_blocks }}"

- name: Set the host name
  base_host_name:
    name: "{{ base_host_name }}"
  when: base_host_name != '' and clusterctl_hardware.host_name != base_host_name
