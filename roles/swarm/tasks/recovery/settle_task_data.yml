---
# `swarm_judge` is a manager that works. After a failure the volumes stay in use, so nothing is lost.
- name: Look for anonymous volumes that were kept
  swarm_recovery:
    op: kept_tasks
  register: swarm_kept_tasks
  failed_when: false

- name: Give them back, or give them names
  when: swarm_kept_tasks.tasks | default([]) | length > 0
  block:
    - name: Ask which of their tasks go on
      swarm_recovery:
        op: surviving
        tasks: "{{ swarm_kept_tasks.tasks }}"
      delegate_to: "{{ swarm_judge or inventory_hostname }}"
      register: swarm_surviving
      failed_when: false

    - name: Name the volumes of the tasks that have ended
      swarm_recovery:
        op: settle_task_data
        tasks: "{{ swarm_surviving.tasks }}"
      register: swarm_settled
      failed_when: false
      when: swarm_surviving.tasks is defined

    - name: Report those volumes
      ansible.builtin.set_fact:
        clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_settled.notices | default([swarm_unsettled]) }}"
      vars:
        swarm_unsettled:
          service: swarm
          code: volume_kept
          once: true
          message: a task may have ended and left its anonymous volume, which a container clusterctl-keeps-data-… keeps
          hint: "`docker inspect` of that container names the service and the volume; remove it when you have the files"
