---
# A repository that the node does not have yet is made known to it with the packages. What it offers shows then.
- name: Ask whether the node knows the operator's packages of the engine
  ansible.builtin.include_role:
    name: docker
    tasks_from: repository
    apply: {check_mode: true, ignore_errors: true}
  when: base_engine_source and clusterctl_node.family != ''

- name: Look for packages that no repository has
  clusterctl_packages:
    state: offered
    names: "{{ base_judged | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) + base_extra_packages }}"
    family: "{{ clusterctl_node.family }}"
    kernel_modules: "{{ base_kernel_modules }}"
    newcomer: "{{ clusterctl_existing | default('') != '' }}"
  register: base_offered
  when: clusterctl_node.family != ''
  vars:
    base_unknown: "{{ ['docker'] if base_engine_source and (docker_source is changed or docker_source is failed) else [] }}"
    base_judged: "{{ base_supported | difference(base_unknown) }}"

- name: Add what speaks against this node
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + base_found }}"
  vars:
    base_found: >-
      {{ hostvars[inventory_hostname] | base_problems(base_min_free_mb, base_max_clock_skew, control_interface)
      + base_unsupported
      + base_offered.obstacles | default([]) | base_obstacles(warnings=false)
      + base_offered.missing | default([]) | base_package_problems(base_supported, hostvars[inventory_hostname]) }}
  when: base_found | length > 0

- name: Look for settings that work against clusterctl
  base_hardening:
    probed: "{{ 'Proxy' not in ansible_ssh_common_args | default('') }}"
    manage_hosts: "{{ base_sets_hosts | bool }}"
  register: base_hardened

- name: Add the warnings about this node
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + base_warnings }}"
  vars:
    base_warnings: >-
      {{ base_offered.obstacles | default([]) | base_obstacles(warnings=true) + base_hardened.found
      + base_offered.missing | default([]) | base_package_problems(base_supported, hostvars[inventory_hostname], warnings=true) }}
  when: base_warnings | length > 0

- name: Examine the contents
  ansible.builtin.import_tasks: check_contents.yml

- name: Examine the firewall
  ansible.builtin.import_tasks: check_firewall.yml
