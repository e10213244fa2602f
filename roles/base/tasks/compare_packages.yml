---
- name: Compare the operator's packages of the engine
  ansible.builtin.include_role:
    name: docker
    tasks_from: repository
    apply: {check_mode: true}
  when: base_engine_source

- name: Compare the packages of all services
  clusterctl_packages:
    names: "{{ base_selected | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) + base_extra_packages }}"
    family: "{{ clusterctl_node.family }}"
    kernel_modules: "{{ base_kernel_modules }}"
    exempt_units: "{{ base_exempt_units if 'base' in base_selected else omit }}"
    blacklist: "{{ base_blacklist }}"
    blacklist_chosen: "{{ 'base_block_unattended_upgrades' in hostvars[inventory_hostname] or clusterctl_node.adoption | default({}, true) | length > 0 }}"
  check_mode: true
  changed_when: false
  register: base_lacking

- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_package_changes: >-
      {{ base_lacking.installed | base_package_changes(base_selected, hostvars[inventory_hostname], base_lacking.changes)
      + ([{'service': 'docker', 'message': 'to do: change its package source'}] if base_engine_source and docker_source is changed else []) }}
