---
- name: Look for temporary changes in the swarm
  swarm_release:
    members: >-
      {{ omit if clusterctl_release.whole else clusterctl_release.members | select('in', hostvars)
      | map('extract', hostvars, 'clusterctl_recorded') | map(attribute='swarm', default='') | list }}
    forced: "{{ clusterctl_release.forced }}"
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  ignore_unreachable: "{{ clusterctl_release.forced }}"
  register: swarm_unfinished_work

- name: Report what a forced release leaves
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_unfinished_work.notices | default([]) }}"
