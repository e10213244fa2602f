---
- name: Start the containers that belong to no service
  swarm_containers:
    op: resume_noted
  register: swarm_resumed_noted
  failed_when: false
  ignore_unreachable: true

- name: Report the containers that do not run
  ansible.builtin.set_fact:
    clusterctl_warnings: >-
      {{ clusterctl_warnings | default([]) + swarm_resumed_noted.findings | map('combine', {'service': 'swarm', 'once': true}) | list }}
  when: swarm_resumed_noted.findings | default([]) | length > 0
