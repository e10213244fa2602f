---
# The first host of the play is a manager, and takes every step. A failure on any node therefore ends the run before the service changes.
- name: Give the anonymous volumes names
  when: inventory_hostname == ansible_play_hosts_all[0]
  block:
    - name: Ask the nodes for the service's volumes
      swarm_naming:
        op: find
        service: "{{ clusterctl_workloads[0] }}"
        host: "{{ swarm_other }}"
      loop: "{{ ansible_play_hosts_all }}"
      loop_control: {loop_var: swarm_other}
      delegate_to: "{{ swarm_other }}"
      register: swarm_unnamed
      failed_when: false
      ignore_unreachable: true

    - name: Choose the names
      swarm_naming:
        op: choose
        service: "{{ clusterctl_workloads[0] }}"
        found: "{{ swarm_unnamed.results | selectattr('found', 'defined') | map(attribute='found') | list }}"
      register: swarm_names

    - name: Move the folders into named volumes
      swarm_naming:
        op: rename
        service: "{{ clusterctl_workloads[0] }}"
        host: "{{ swarm_other }}"
        order: "{{ swarm_names.order }}"
      loop: "{{ swarm_names.order.renames | default({}) | list }}"
      loop_control: {loop_var: swarm_other}
      delegate_to: "{{ swarm_other }}"

    - name: Start the service on the named volumes
      swarm_naming:
        op: mount
        service: "{{ clusterctl_workloads[0] }}"
        order: "{{ swarm_names.order }}"
        wait: "{{ swarm_drain_wait }}"
      register: swarm_named
      when: swarm_names.order | length > 0

    - name: Report the lines for the stack file
      ansible.builtin.set_fact:
        clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_named.notices | default([]) }}"
        clusterctl_report: {v: 1, warnings: []}
        # A global service has a copy on each node.
        clusterctl_needs_no_pin: "{{ swarm_named.is_global | default(false) }}"
