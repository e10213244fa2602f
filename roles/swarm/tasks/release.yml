---
# A node whose engine is stopped keeps its guards, which `docker volume rm` removes.
- name: Remove the guards
  swarm_guards:
    op: lift_all
  failed_when: false

- name: Remove the map of volumes
  swarm_guards:
    op: end
  failed_when: false
  when: clusterctl_role == 'manager' and clusterctl_release.whole | default(false)
