---
# A machine that was removed as dead may come back with the only copy of a service's data. The check of its commission then names what stays.
- name: List the volumes
  swarm_move:
    op: survey
  register: swarm_local

- name: Keep those that services name
  when: swarm_local.volumes | default({}) | length > 0
  block:
    - name: Ask a manager for the services
      swarm_move:
        op: plan
        members: [{name: ""}]
        volumes: "{{ swarm_local.volumes }}"
        leave_data: "{{ swarm_leave_data }}"
      delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
      register: swarm_plan

    - name: Make the cleanup keep their volumes
      swarm_move:
        op: keep
        volumes: "{{ swarm_plan.keep | default(swarm_local.volumes) }}"
      register: swarm_kept_volumes
      failed_when: swarm_kept_volumes.problem != ''
