---
- name: Ask the engine whether it gets on with the registry
  registry_node:
    operation: verify
    settings: "{{ registry_settings }}"
    password: "{{ registry_login_password }}"
    may_be_missing: "{{ registry_own }}"
    may_be_behind: "{{ registry_provider == 'distribution' }}"
    wait: "{{ clusterctl_look_wait | default(registry_wait) }}"
  register: registry_verified
  failed_when: false

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_registry: >-
      {{ registry_verified.fact | default({'v': 1, 'version': '', 'healthy': false, 'message': registry_verified.msg | default('the node cannot be asked')})
      | clusterctl_with_drift }}
