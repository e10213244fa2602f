---
- name: Let the virtual address follow its ports
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: follow_ports
  loop: "{{ clusterctl_address_services | clusterctl_with_door('follow_ports') }}"
  loop_control: {loop_var: clusterctl_service}

- name: Report the ports that no longer answer
  ansible.builtin.set_fact:
    "{{ clusterctl_result }}": "{{ hostvars[inventory_hostname][clusterctl_result] | clusterctl_with_warnings(clusterctl_closed_ports) }}"  # noqa: var-naming[no-jinja]
  when: clusterctl_closed_ports | default([]) | length > 0
