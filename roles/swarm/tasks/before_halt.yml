---
- name: Note the containers that belong to no service
  swarm_containers:
    op: note
  failed_when: false

- name: Note the mount points that the tasks have used, and keep their volumes in use
  swarm_storage:
    op: remember
    hold: true
  failed_when: false
