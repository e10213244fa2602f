---
- name: Install the former packages
  base_versions:
    op: rollback
    family: "{{ clusterctl_node.family }}"
    service: "{{ clusterctl_only_services[0] }}"
    lock_wait: "{{ base_lock_wait }}"

- name: Install what was not kept from the repository
  ansible.builtin.import_tasks: packages.yml
