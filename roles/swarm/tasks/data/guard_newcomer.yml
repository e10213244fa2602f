---
# A new member is the emptiest, so swarm would give it the tasks that are looking for their data.
- name: Describe the volumes
  swarm_guards:
    op: survey
    paths: "{{ swarm_asked.paths }}"
  register: swarm_guarded

- name: Place the guards
  ansible.builtin.include_tasks: data/guard_orders.yml
  vars:
    swarm_guard_hosts: ["{{ inventory_hostname }}"]
    swarm_guard_result: swarm_guarded
    swarm_guard_paths: "{{ swarm_asked.paths }}"
    swarm_guard_manager: "{{ swarm_peer or inventory_hostname }}"
