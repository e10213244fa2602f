---
# One host asks the managers for all hosts of the run.
- name: Find the ports that answer at the virtual address
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: note_ports
  loop: "{{ clusterctl_address_services | clusterctl_with_door('note_ports') if inventory_hostname == ansible_play_hosts[0] else [] }}"
  loop_control: {loop_var: clusterctl_service}

- name: Tell the other hosts
  ansible.builtin.set_fact:
    clusterctl_answered: "{{ hostvars[ansible_play_hosts[0]].clusterctl_answered }}"
  when: hostvars[ansible_play_hosts[0]].clusterctl_answered is defined
