---
- name: Start the containers that belong to no service
  swarm_containers:
    op: resume_noted
  register: swarm_resumed
  failed_when: false

- name: Report the containers that do not run
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_resumed.findings | map('combine', {'service': 'swarm', 'once': true}) | list }}"
  when: swarm_resumed.findings | default([]) | length > 0
