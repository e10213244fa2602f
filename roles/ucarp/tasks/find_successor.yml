---
- name: Look at the managers
  ansible.builtin.import_tasks: look_at_managers.yml

- name: Hand the address over, now or at the end of the drain
  ansible.builtin.include_tasks: "{{ 'move.yml' if 'move' in ucarp_decision else 'mark.yml' }}"
  vars:
    ucarp_decision: "{{ ucarp_managers_seen | ucarp_handover(inventory_hostname, inventory_hostname in clusterctl_drained_next | default([])) }}"
