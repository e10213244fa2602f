---
- name: Start the containers that could not start on a drained node
  swarm_containers:
    op: resume
    containers: "{{ swarm_departure.containers }}"
    attended: "{{ not clusterctl_job_returns | default(false) }}"
  register: swarm_resumed
  failed_when: false
  ignore_unreachable: true
  when: swarm_departure.containers | default([]) | length > 0

- name: Wait for the tasks that could not move
  swarm_tasks:
    op: await_return
    members: "{{ hostvars | swarm_scheduled(inventory_hostname) }}"
    awaits: "{{ swarm_departure.awaits }}"
    wait: "{{ swarm_drain_wait }}"
  delegate_to: "{{ swarm_through }}"
  register: swarm_awaited
  when: swarm_departure.awaits | default({}) | length > 0
