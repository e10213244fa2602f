---
- name: Remove backups and logs, and look for what stays until a reboot
  ucp_node:
    operation: remains
    settings: "{{ ucp_settings }}"
    undo: "{{ clusterctl_undo | default(false) }}"
  register: ucp_remains
  when: not clusterctl_cleanup.stays_in_swarm | default(false)

- name: Report that a reboot is due
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + ucp_remains.notes }}"
  when: ucp_remains.notes | default([]) | length > 0

# UCP wants a controller to become a worker before it goes: so the databases of the others lose it in good order.
- name: Give up the part of a controller
  clusterctl_swarm:
    op: demote
    optional: "{{ ucp_peer in clusterctl_leaving }}"
    members: "{{ hostvars | swarm_entry(inventory_hostname) }}"
    wait: "{{ ucp_leave_wait }}"
  delegate_to: "{{ ucp_peer or inventory_hostname }}"
  vars:
    ucp_peer: "{{ hostvars | clusterctl_peer_for(inventory_hostname, anyone=true) }}"
  when: clusterctl_role == 'manager' and ucp_peer != '' and ucp_goes

- name: End what is under way, and uninstall UCP with its last controller
  ucp_node:
    operation: leave
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
    last: "{{ hostvars | clusterctl_peer_for(inventory_hostname, anyone=true) == '' and not clusterctl_cleanup.had_swarm | default(false) }}"
    swarm_stays: "{{ not ucp_goes }}"
  when: clusterctl_role == 'manager'
  register: ucp_left

- name: Report a swarm that no node can join
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + ucp_left.notes }}"
  when: ucp_left.notes | default([]) | length > 0

# At all other levels the role docker empties the engine after the node has left.
- name: Remove UCP from an engine that goes on
  when: clusterctl_cleanup_level == 'membership' and ucp_goes
  block:
    - name: Leave the swarm, in which UCP's agent would make everything anew
      ansible.builtin.include_role:
        name: swarm
        tasks_from: cleanup

    - name: Remove containers and volumes
      ucp_node:
        operation: clean
        settings: "{{ ucp_settings }}"
