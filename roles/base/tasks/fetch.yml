---
# An upgrade names its service in `clusterctl_only_services`, and a patch names none.
- name: Download the operating system's updates
  base_patch:
    op: fetch
    family: "{{ clusterctl_node.family }}"
    held: "{{ base_held_packages }}"
    versioned: "{{ base_versioned }}"
    chosen: "{{ base_chosen_packages }}"
    excluded: "{{ base_patch_exclude }}"
    services: "{{ base_patched_services }}"
    remove_old_kernels: "{{ clusterctl_remove_old_kernels | default(false) }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_updates_fetched
  when: clusterctl_only_services is not defined

- name: Know the operator's packages of the engine
  ansible.builtin.include_role:
    name: docker
    tasks_from: repository
  when: clusterctl_only_services is defined and base_engine_source

- name: Download the new packages, and keep the former ones
  base_versions:
    op: fetch
    family: "{{ clusterctl_node.family }}"
    service: "{{ clusterctl_only_services[0] }}"
    names: "{{ base_selected | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) }}"
    lock_wait: "{{ base_lock_wait }}"
  register: base_version_fetched
  when: clusterctl_only_services is defined

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: "{{ base_updates_fetched.report if clusterctl_only_services is not defined else {'v': 1, 'former': base_version_fetched.former} }}"
