---
- name: Step aside, or take part again
  ucarp_node:
    operation: "{{ 'take_part' if clusterctl_in_service | default(true) else 'step_aside' }}"
    vip: "{{ service_vip }}"
    address: "{{ ansible_host | default(inventory_hostname) }}"
    interface: "{{ control_interface | default('', true) }}"
    alone: "{{ ucarp_alone }}"
    successors: >-
      {{ clusterctl_managers | default([]) | reject('eq', inventory_hostname) | select('in', hostvars)
      | map('extract', hostvars) | map(attribute='ansible_host', default='') | select | list }}
    ports: "{{ [swarm_port | default(2377)] if 'swarm' in clusterctl_services | default([]) else [] }}"
    wait: "{{ ucarp_handover_wait }}"
    listen: "{{ ucarp_listen }}"
