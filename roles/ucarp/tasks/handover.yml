---
- name: Step aside, or take part again
  ucarp_node:
    operation: "{{ 'take_part' if clusterctl_in_service | default(true) else 'step_aside' }}"
    vip: "{{ service_vip }}"
    address: "{{ ansible_host | default(inventory_hostname) }}"
    interface: "{{ control_interface | default('', true) }}"
    alone: "{{ ucarp_alone }}"
    # The active ones come first, because clients wait while a manager in maintenance is asked in vain.
    successors: >-
      {% set others = clusterctl_managers | default([]) | reject('eq', inventory_hostname) | select('in', hostvars) | map('extract', hostvars) | list -%}
      {% set active = others | selectattr('clusterctl_availability', 'defined') | selectattr('clusterctl_availability', 'eq', 'active') | list -%}
      {{ (active + others) | map(attribute='ansible_host', default='') | select | unique | list }}
    ports: "{{ [swarm_port | default(2377)] if 'swarm' in clusterctl_services | default([]) else [] }}"
    wait: "{{ ucarp_handover_wait }}"
    listen: "{{ ucarp_listen }}"
