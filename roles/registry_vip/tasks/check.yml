---
- name: Ask who holds the address
  registry_vip_strangers:
    address: "{{ registry_vip }}"
    interface: "{{ clusterctl_node.interface }}"
    nodes: "{{ registry_vip_nodes + clusterctl_carriers.registry_vip | default([]) | map(attribute='addr') | list }}"
    settings: "{{ registry_vip_etc }}/keepalived.conf"
  register: registry_vip_asked
  failed_when: false
  when: registry_vip not in registry_vip_nodes + [service_vip | default('')]

- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + registry_vip_rules | clusterctl_broken_rules('registry_vip') }}"
  vars:
    registry_vip_rules:
      - code: registry_vip
        wrong: "{{ registry_vip is not match('((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\\Z') }}"
        message: registry_vip is no IPv4 address
        hint: give a free address on the network of the replicas
      - code: registry_vip
        wrong: "{{ registry_vip in registry_vip_nodes + [service_vip | default('')] }}"
        message: registry_vip {{ registry_vip }} is the address of a node, or the managers' virtual address
        hint: give a free address on the network of the replicas
      - code: registry_vip_taken
        wrong: "{{ registry_vip_asked.strangers | default([]) | length > 0 }}"
        message: "registry_vip {{ registry_vip }} is taken: {{ registry_vip_asked.strangers | default([]) | join(', ') }} answers for it"
        hint: give a free address on the network of the replicas
      - code: registry_vip
        wrong: "{{ registry_provider | default('dtr', true) not in ['dtr', 'distribution'] }}"
        message: registry_vip is set, but this node runs no registry
        hint: set registry_provider to distribution, or remove registry_vip
      - code: registry_vip
        wrong: "{{ not 0 <= registry_vip_router_id | int <= 255 }}"
        message: registry_vip_router_id is not between 0 and 255
        hint: remove it, or give a number that no other VRRP group on the network has
