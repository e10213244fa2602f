---
# It fails no host. What stands in the way here also stops the door availability, which follows and reports it.
- name: Activate the node if its mounts and its data are there
  ignore_unreachable: true
  block:
    - name: Look at the mounts of this node
      swarm_storage:
        op: check
        leave_data: "{{ swarm_leave_data }}"
      register: swarm_local

    - name: Go on with sound mounts
      when: swarm_local.storage is defined
      block:
        - name: Compare the volumes with the map, and guard them
          ansible.builtin.import_tasks: data/guard_orders.yml
          vars:
            swarm_guard_hosts: ["{{ inventory_hostname }}"]
            swarm_guard_result: swarm_local

        - name: Set the availability
          clusterctl_swarm:
            op: schedule
            members: "{{ hostvars | swarm_scheduled(inventory_hostname) }}"
            availability: active
            leave_data: "{{ swarm_leave_data }}"
            storage: "{{ hostvars | swarm_storage([inventory_hostname]) }}"
            wait: "{{ swarm_wait }}"
          delegate_to: "{{ swarm_through }}"
          register: swarm_set

        - name: Report
          ansible.builtin.set_fact:
            clusterctl_scheduling: {v: 1, availability: "{{ swarm_set.availability }}", warnings: "{{ swarm_set.notices + swarm_guard_notices | default([]) }}"}
  rescue:
    - name: Ask whether the node has become active
      clusterctl_swarm:
        op: availability
        members: "{{ hostvars | swarm_scheduled(inventory_hostname) }}"
        wait: "{{ swarm_wait }}"
      delegate_to: "{{ swarm_through }}"
      register: swarm_set
      failed_when: false

    - name: Report what it is
      ansible.builtin.set_fact:
        clusterctl_scheduling: {v: 1, availability: "{{ swarm_set.availability | default('') }}"}
