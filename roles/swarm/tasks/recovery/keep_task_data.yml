---
# The tasks of an engine that does not answer have ended already, so only a refusal counts.
- name: Keep the anonymous volumes of the tasks in use
  swarm_recovery:
    op: keep_task_data
  register: swarm_tasks_kept
  failed_when: swarm_must_keep | default(false) and swarm_tasks_kept.code | default('') == 'volume_not_kept'
