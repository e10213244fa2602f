---
- name: Note the containers that belong to no service
  swarm_containers:
    op: note
  failed_when: false

- name: Note the mount points that the tasks have used
  swarm_storage:
    op: remember
  failed_when: false
