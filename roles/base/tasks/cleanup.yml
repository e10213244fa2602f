---
- name: Remove recorded packages
  clusterctl_packages:
    state: absent
    names: "{{ base_supported | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) + base_extra_packages }}"
    family: "{{ clusterctl_node.family }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_removed
  when: clusterctl_cleanup_level in ['packages', 'images']

- name: Report the packages that stay
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + [{'service': 'base', 'code': 'packages_kept', 'message': base_removed.msg, 'hint': ''}] }}"
  when: base_removed.kept | default({}) | length > 0

- name: Hand the packages back to unattended-upgrades
  clusterctl_unit:
    absent: [/etc/apt/apt.conf.d/52clusterctl-unattended-upgrades]

- name: Take our block out of the hosts file, and our records
  clusterctl_unit:
    blocks:
      - {path: /etc/hosts, name: hosts}
    absent: "{{ base_records[clusterctl_cleanup_level] }}"
  vars:
    base_records:
      state: [/var/lib/clusterctl-node/units]
      packages: [/var/lib/clusterctl-node]
      images: [/var/lib/clusterctl-node]
  when: clusterctl_cleanup_level != 'membership'
