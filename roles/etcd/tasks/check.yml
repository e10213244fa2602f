---
- name: Look for what would be in the way
  etcd_node:
    operation: check
    settings: "{{ etcd_settings }}"
    peers: "{{ etcd_other_managers }}"
    others: "{{ etcd_others }}"
    existing: "{{ clusterctl_existing | default('') }}"
    family: "{{ clusterctl_node.family }}"
    package: "{{ clusterctl_node.family | clusterctl_version_package('etcd') }}"
    version: "{{ etcd_version | default('', true) }}"
    release: "{{ etcd_release }}"
  register: etcd_checked

- name: Ask the cluster for the versions of its members
  etcd_node:
    operation: releases
    settings: "{{ etcd_settings }}"
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  when: clusterctl_peer | default('') != '' and not etcd_checked.releases
  register: etcd_asked
  failed_when: false
  ignore_unreachable: true

- name: Wait for the versions of the other managers
  ansible.builtin.meta: noop

- name: Add the findings  # noqa: jinja[invalid]
  ansible.builtin.set_fact:
    clusterctl_problems: >-
      {{ clusterctl_problems | default([]) + etcd_checked.problems + hostvars | etcd_version_problems(inventory_hostname)
      + ([] if etcd_checked.is_member else etcd_asked.authority | default('') | etcd_authority_problems(etcd_ca_directory))
      + (etcd_release | etcd_archive_problems(clusterctl_hardware.arch | default('')) if etcd_checked.needs_archive else []) }}
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + hostvars | etcd_version_problems(inventory_hostname, warnings=true) }}"
