---
- name: Note the containers that belong to no service
  swarm_containers:
    op: note
  register: swarm_plain_noted
  failed_when: swarm_plain_noted.code is defined

- name: Note the mount points that the tasks have used, and keep their volumes in use
  swarm_storage:
    op: remember
    hold: true
  failed_when: false
