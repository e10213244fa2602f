---
# Opens the door `handover` of the services marked `hands_over` or `withdraws`. By `clusterctl_in_service`, each target gives up its addresses
# and its place behind load balancers, or takes part again. A host fails if nobody has taken over the managers' address.
- name: Handover
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Hand over, or take part again
      clusterctl_doors:
        doors: >-
          {{ clusterctl_services | clusterctl_marked('hands_over', 'withdraws') | clusterctl_select(clusterctl_only_services | default([]))
          | clusterctl_door('handover') }}
        in_order: true
        last: true
      register: clusterctl_bundled

    - name: End if everything was bundled
      ansible.builtin.meta: end_host
      when: clusterctl_bundled.facts.clusterctl_doors_left | length == 0

    - name: Open the doors that could not be bundled
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: handover
      loop: "{{ clusterctl_bundled.facts.clusterctl_doors_left | map(attribute='service') | list }}"
      loop_control: {loop_var: clusterctl_service}
