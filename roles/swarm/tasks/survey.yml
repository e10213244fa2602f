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

- name: Predict what the new labels do
  clusterctl_swarm:
    op: predict_labels
    members: "{{ clusterctl_relabelled | zip(clusterctl_relabelled | swarm_lost) | map('list') | map('combine') | list }}"
  register: swarm_labels_predicted
  when: clusterctl_relabelled is defined and clusterctl_peer | default('') == inventory_hostname

- name: Report the tasks that they displace
  ansible.builtin.set_fact:
    clusterctl_label_findings: "{{ swarm_labels_predicted.prediction }}"
  when: swarm_labels_predicted is not skipped
