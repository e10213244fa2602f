---
- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + registry_found }}"
  vars:
    registry_found: "{{ registry_settings | registry_problems(registry_ca_file, registry_login_password | length > 0, registry_provider) }}"
  when: registry_found | length > 0
