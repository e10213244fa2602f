---
- name: Predict the drains
  clusterctl_swarm:
    op: predict
    drains: "{{ clusterctl_drains | map('swarm_lost') | list }}"
  register: swarm_predicted
  when: clusterctl_drains is defined and clusterctl_peer | default('') == inventory_hostname

- name: Report the findings
  ansible.builtin.set_fact:
    clusterctl_drain_findings: "{{ swarm_predicted.prediction }}"
  when: swarm_predicted is not skipped
