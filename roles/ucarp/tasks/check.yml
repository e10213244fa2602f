---
- name: Look for what would be in the way
  ucarp_node:
    operation: check
    vip: "{{ service_vip }}"
    provider: "{{ ucarp_provider }}"
    alone: "{{ ucarp_alone }}"
    address: "{{ ansible_host | default(inventory_hostname) }}"
    interface: "{{ control_interface | default('', true) }}"
    subnet: "{{ control_subnet | default('', true) }}"
    vhid: "{{ ucarp_group }}"
    nodes: "{{ hostvars | ucarp_nodes(groups) }}"
    managers: "{{ clusterctl_managers | default([]) + groups['clusterctl_peers'] | default([]) }}"
    listen: "{{ ucarp_listen }}"
  register: ucarp_checked

- name: Add the findings  # noqa: jinja[invalid]
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems | default([]) + (ucarp_provider_problems or ucarp_checked.problems) }}"
