---
- name: Ask systemd about the service
  ansible.builtin.systemd:
    name: clusterctl-registry-vip.service
  register: registry_vip_unit
  failed_when: false

- name: Ask for the registry at the address
  ansible.builtin.command:  # noqa: command-instead-of-module
    argv: [curl, --silent, --fail, --insecure, --noproxy, "*", --max-time, "2", "https://{{ registry_vip }}:{{ registry_vip_health }}"]
  register: registry_vip_answer
  until: registry_vip_answer.rc == 0
  changed_when: false
  check_mode: false
  retries: "{{ clusterctl_look_wait | default(registry_vip_wait) | int // 2 }}"
  delay: 1
  failed_when: false
  ignore_errors: true
  when: registry_vip_unit.status.ActiveState | default('') == 'active'

- name: Look whether this node holds the address
  ansible.builtin.command:
    argv: "{{ registry_vip_here }}"
  register: registry_vip_held
  changed_when: false
  failed_when: false
  check_mode: false

- name: Find settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-registry-vip.service]
  register: registry_vip_overridden

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_registry_vip: >-
      {{ registry_vip_unit | clusterctl_unit_fact([{'wrong': registry_vip_answer.rc | default(1) != 0, 'cause': 'address_unheld',
      'message': 'no healthy replica answers for ' ~ registry_vip}])
      | combine({'endpoint': registry_vip, 'warnings': registry_vip_overridden.findings,
      'role': 'holder' if registry_vip_held.stdout | default('') else 'backup'}) }}
