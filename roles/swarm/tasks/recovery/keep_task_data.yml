---
# The tasks of an engine that does not answer have ended already, and nothing may hold up a recovery.
- name: Keep the anonymous volumes of the tasks in use
  swarm_recovery:
    op: keep_task_data
  failed_when: false
