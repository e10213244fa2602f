---
- name: Step aside, or take part again
  ucarp_move:
    operation: "{{ 'take_part' if clusterctl_in_service | default(true) else 'step_aside' }}"
    alone: "{{ ucarp_alone }}"
    cluster_ports: "{{ ucarp_cluster_ports }}"
    wait: "{{ ucarp_handover_wait }}"
    listen: "{{ ucarp_listen }}"
  register: ucarp_stepped

- name: Find a successor
  ansible.builtin.include_tasks: find_successor.yml
  when: ucarp_stepped.must_give | default(false)
