---
# The scheduler's availability of every target becomes its `clusterctl_availability`. Done through a manager: the target itself need
# not answer. A drain waits until nothing runs there any more.
- name: Availability
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_address_services: "{{ hostvars | clusterctl_services_of(clusterctl_managers) | clusterctl_handing_over }}"
    clusterctl_answered_before: "{{ clusterctl_departures | default({}) | clusterctl_answered_in }}"
    clusterctl_on_managers: "{{ ansible_play_hosts | intersect(clusterctl_managers) | length > 0 }}"
  tasks:
    # On the manager that is asked: what a broken-off run still does there would come after this one.
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      delegate_to: "{{ hostvars | clusterctl_peer_for(inventory_hostname, anyone=true) or inventory_hostname }}"
      register: clusterctl_begun

    # Only what an inventory without a controller leaves open; the facts of the node are those of the manager.
    - name: Know what is wanted
      ansible.builtin.set_fact:
      args: "{{ clusterctl_open }}"
      vars:
        clusterctl_open: "{{ clusterctl_begun.facts | dict2items | rejectattr('key', 'in', ['clusterctl_node', 'clusterctl_hardware']) | items2dict }}"
      when: clusterctl_open | length > 0

    - name: Note what answers at the virtual address
      ansible.builtin.include_tasks: tasks/note_ports.yml
      when:
        - clusterctl_coming_back is defined or (clusterctl_on_managers and hostvars[ansible_play_hosts[0]].clusterctl_availability == 'drain')
        - clusterctl_address_services | length > 0

    - name: Set the availability
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: availability
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Keep the virtual address where requests are answered
      ansible.builtin.include_tasks: tasks/follow_ports.yml
      vars: {clusterctl_result: clusterctl_scheduling}
      when:
        - inventory_hostname == ansible_play_hosts[0]
        - clusterctl_on_managers or clusterctl_answered_before | length > 0
        - clusterctl_address_services | length > 0
