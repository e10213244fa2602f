---
- name: Look for the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/clusterctl-registry.service
  register: distribution_unit_file

- name: Stop waiting for the share
  ansible.builtin.systemd:
    name: clusterctl-registry-boot.service
    state: stopped
    enabled: false
  when: distribution_unit_file.stat.exists
  failed_when: false  # Only a replica on a share has this unit.

- name: Stop the service
  ansible.builtin.systemd:
    name: clusterctl-registry.service
    state: stopped
    enabled: false
  when: distribution_unit_file.stat.exists

- name: Unmount the share
  ansible.builtin.systemd:
    name: srv-clusterctl_images.mount
    state: stopped
  when: distribution_unit_file.stat.exists and distribution_share != ''
  failed_when: false

- name: Remove its files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/clusterctl-registry.service
    - /etc/systemd/system/clusterctl-registry-boot.service
    - /etc/systemd/system/srv-clusterctl_images.mount
    - "{{ distribution_etc }}"
  when: clusterctl_cleanup_level != 'membership'

- name: Remove the user of the service
  ansible.builtin.user:
    name: clusterctl-registry
    state: absent
  when: clusterctl_cleanup_level != 'membership'

# A share, a bucket or a folder that the operator has named is never emptied.
- name: Delete the images on the node's own disk
  ansible.builtin.file:
    path: /var/lib/clusterctl-registry
    state: absent
  when: distribution_deletes_images | bool is true

- name: Tell where the images stay
  ansible.builtin.set_fact:
    clusterctl_warnings: >-
      {{ clusterctl_warnings | default([])
      + [{'service': 'distribution', 'code': 'images_kept', 'message': 'the images of the registry stay in ' ~ distribution_place, 'hint': ''}] }}
  when: distribution_unit_file.stat.exists and distribution_storage == 'local' and not distribution_deletes_images | bool
