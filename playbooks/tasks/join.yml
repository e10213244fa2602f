---
# One host takes its place in the cluster, with the services in `clusterctl_joining`.
- name: Not attempted
  ansible.builtin.fail:
    msg: "not attempted: first manager {{ clusterctl_initiator }} failed"
  vars:
    clusterctl_code: not_attempted
  when: hostvars | clusterctl_first_failed(inventory_hostname, ansible_limit is defined)

- name: Converge the services of the cluster
  ansible.builtin.include_tasks: converge.yml
  loop: "{{ clusterctl_joining | clusterctl_select(clusterctl_due_services | default(clusterctl_only_services | default([]), true)) }}"
  loop_control: {loop_var: clusterctl_service}
  vars:
    clusterctl_due: "{{ clusterctl_services | clusterctl_unfounded(hostvars[inventory_hostname]) }}"

- name: Others may join through this host
  ansible.builtin.set_fact:
    clusterctl_joined: true
  when: clusterctl_role == 'manager'
