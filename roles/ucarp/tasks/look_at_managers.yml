---
- name: Ask the managers which ports they answer
  ucarp_move:
    operation: look
    cluster_ports: "{{ ucarp_cluster_ports }}"
    ports: "{{ ucarp_awaiting.ports | default([]) }}"
    due_ports: "{{ ucarp_awaiting.due[ucarp_manager] | default([]) }}"
    wait: "{{ ucarp_ports_wait if ucarp_awaiting is defined else 0 }}"
  loop: "{{ ucarp_managers }}"
  loop_control: {loop_var: ucarp_manager}
  vars:
    clusterctl_side_by_side: true  # noqa: var-naming[no-role-prefix]
  delegate_to: "{{ ucarp_manager }}"
  register: ucarp_looked
  failed_when: false
  ignore_unreachable: true

- name: Collect their answers
  ansible.builtin.set_fact:
    ucarp_managers_seen: "{{ ucarp_looked.results | default([]) | ucarp_seen(hostvars, ansible_play_hosts, clusterctl_still_due | default([])) }}"
