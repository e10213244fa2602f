---
- name: Look for temporary changes in the swarm
  swarm_release:
    members: >-
      {{ omit if clusterctl_release.whole else clusterctl_release.members | select('in', hostvars)
      | map('extract', hostvars, 'clusterctl_recorded') | map(attribute='swarm', default='') | list }}
    forced: "{{ clusterctl_release.forced }}"
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  ignore_unreachable: true
  register: swarm_unfinished_work

- name: Stop if the manager did not answer
  ansible.builtin.fail:
    msg: "{{ clusterctl_peer | default('') or inventory_hostname }} cannot be asked for temporary changes in the swarm; bring it back, or pass --force"
  when: swarm_unfinished_work.unreachable | default(false) and not clusterctl_release.forced

- name: Report what a forced release leaves
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_unfinished_work.notices | default([]) }}"
