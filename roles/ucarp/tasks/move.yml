---
- name: Check the time for open connections
  ansible.builtin.fail:
    msg: "ucarp_connections_wait is {{ ucarp_connections_wait }}: set it to a number of seconds from 0 to 600"
  when: not 0 <= ucarp_connections_wait | int(-1) <= 600

- name: Move the address
  vars:
    ucarp_step: "{{ ucarp_decision.move }}"
  block:
    - name: Prepare the next holder
      ucarp_move:
        operation: receive
        former: "{{ ucarp_step.former }}"
        ports: "{{ ucarp_step.ports }}"
        connections_wait: "{{ ucarp_connections_wait }}"
        wait: "{{ ucarp_handover_wait }}"
      delegate_to: "{{ ucarp_step.successor or inventory_hostname }}"
      register: ucarp_received
      failed_when: false
      ignore_unreachable: true
      when: ucarp_step.successor != ''

    # Only a node that goes out of service depends on the move.
    - name: Hand the address over, and let open connections end
      ucarp_move:
        operation: give
        standing: "{{ ucarp_step.standing }}"
        answered: "{{ ucarp_step.answered }}"
        successors: "{{ ucarp_step.successors }}"
        cluster_ports: "{{ ucarp_cluster_ports }}"
        connections_wait: "{{ ucarp_connections_wait if ucarp_received.lacks | default(none) == '' else 0 }}"
        wait: "{{ ucarp_handover_wait }}"
        listen: "{{ ucarp_listen }}"
      delegate_to: "{{ ucarp_step.host or inventory_hostname }}"
      register: ucarp_given
      failed_when: ucarp_given.cut is not defined and ucarp_step.standing == 'aside'

    - name: Report what the move has cost
      ansible.builtin.set_fact:
        clusterctl_warnings: "{{ clusterctl_warnings | default([]) + ucarp_step | ucarp_move_notices(ucarp_received, ucarp_given, ucarp_connections_wait) }}"
  always:
    - name: Stop passing packets to the former holder
      ucarp_move:
        operation: end
      delegate_to: "{{ ucarp_step.successor or inventory_hostname }}"
      failed_when: false
      ignore_unreachable: true
      when: ucarp_received.lacks is defined
