---
- name: Note the containers that belong to no service
  swarm_containers:
    op: note
  failed_when: false
