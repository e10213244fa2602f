---
- name: Start an adopted engine that its operator has not enabled for boot
  clusterctl_unit:
    units:
      - {name: docker.service, state: started, restart: false}
  when: base_by_hand and 'docker' in clusterctl_services

# cloud-init and similar programs rewrite /etc/hosts and the host name at each boot.
- name: Restore the names that the boot has reset
  clusterctl_unit:
    files: "{{ base_files if base_was_named else [] }}"
    blocks: "{{ base_needed_blocks if base_hosts_lines else [] }}"

- name: Restore the host name
  base_host_name:
    name: "{{ base_host_name }}"
  when: base_was_named
