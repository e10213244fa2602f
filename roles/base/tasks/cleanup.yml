---
- name: Close the cluster's ports in the firewall
  base_firewall:
    state: absent
  when: clusterctl_node.firewall.managed and not clusterctl_cleanup.stays_in_swarm | default(false)

- name: Ask what the removal of packages has to spare
  clusterctl_ownership:
    op: packages
  register: base_spared
  when: clusterctl_cleanup_level in ['packages', 'images']

- name: Remove recorded packages
  clusterctl_packages:
    state: absent
    names: "{{ base_supported | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) + base_extra_packages }}"
    family: "{{ clusterctl_node.family }}"
    lock_wait: "{{ base_lock_wait }}"
    keep_data: "{{ base_spared.keep_data }}"
  register: base_removed
  when: clusterctl_cleanup_level in ['packages', 'images'] and not base_spared.stay

- name: Report the packages that stay
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + [{'service': 'base', 'code': 'packages_kept', 'message': base_removed.msg, 'hint': ''}] }}"
  when: base_removed.kept | default({}) | length > 0

- name: Hand the services back to unattended-upgrades and needrestart
  clusterctl_unit:
    absent: [/etc/apt/apt.conf.d/52clusterctl-unattended-upgrades, /etc/apt/apt.conf.d/zz-clusterctl-no-reboots, /etc/needrestart/conf.d/clusterctl.conf]

- name: Take our block out of the hosts file, and our records
  clusterctl_unit:
    blocks:
      - {path: /etc/hosts, name: hosts}
    absent: >-
      {{ ['/var/lib/clusterctl-node/units', '/var/lib/clusterctl-node/host.json', '/var/lib/clusterctl-node/sources.json', '/var/cache/clusterctl-former-packages']
      + (base_unpackaged if clusterctl_cleanup_level in ['packages', 'images'] else []) }}
  when: clusterctl_cleanup_level != 'membership'

- name: Restore what was replaced
  clusterctl_ownership:
    op: end_cleanup
    undo: "{{ clusterctl_undo | default(false) }}"
    level: "{{ clusterctl_cleanup_level }}"
