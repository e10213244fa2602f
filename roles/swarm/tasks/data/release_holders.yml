---
- name: Stop keeping the volumes in use
  swarm_guards:
    op: release
  failed_when: false
  ignore_unreachable: true
