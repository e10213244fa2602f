---
# The member `swarm_new_id` has just joined or made the swarm, and has no tasks yet.
- name: Give the new member its labels
  clusterctl_swarm:
    op: label
    members: "{{ [clusterctl_scheduler_labels | combine({'name': inventory_hostname, 'ids': [swarm_new_id]})] }}"
    older: "{{ swarm_older | default([]) }}"
    names: "{{ swarm_names | default([]) }}"
    leave_data: "{{ swarm_leave_data }}"
    wait: "{{ swarm_wait }}"
  delegate_to: "{{ swarm_peer | default('') or inventory_hostname }}"
  register: swarm_labelled

- name: Report the labels
  ansible.builtin.set_fact:
    clusterctl_labelled: "{{ swarm_labelled.labelled }}"
  when: clusterctl_scheduler_labels.new
