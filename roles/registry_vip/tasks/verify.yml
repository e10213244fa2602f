---
- name: Look at the unit, and for settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-registry-vip.service]
  register: registry_vip_unit

- name: Ask for the registry at the address
  registry_vip_node:
    address: "{{ registry_vip }}"
    page: "{{ registry_vip_health if registry_vip_unit.status.ActiveState | default('') == 'active' else '' }}"
    wait: "{{ clusterctl_look_wait | default(registry_vip_wait) }}"
  register: registry_vip_seen

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_registry_vip: >-
      {{ registry_vip_unit | clusterctl_unit_fact([{'wrong': not registry_vip_seen.answers, 'cause': 'address_unheld',
      'message': 'no healthy replica answers for ' ~ registry_vip}])
      | combine({'endpoint': registry_vip, 'warnings': registry_vip_unit.findings, 'role': 'holder' if registry_vip_seen.holds else 'backup'}) }}
