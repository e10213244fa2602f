---
- name: Look for anonymous volumes, whose tasks the labels must not displace
  swarm_storage:
    op: read
  register: swarm_local
  failed_when: false
  ignore_unreachable: true
  when: clusterctl_scheduler_labels is defined and inventory_hostname in swarm_answering

# The update that follows may be the repair of the swarm, so a failure here is only a warning.
- name: Set the labels
  clusterctl_swarm:
    op: label
    members: "{{ hostvars | swarm_scheduled(inventory_hostname) | map('combine', clusterctl_scheduler_labels) | list }}"
    leave_data: "{{ swarm_leave_data }}"
    storage: "{{ hostvars | swarm_storage([inventory_hostname]) }}"
    wait: 10
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  register: swarm_labelled
  failed_when: false
  ignore_unreachable: true
  when: clusterctl_scheduler_labels is defined

- name: Report
  ansible.builtin.set_fact:
    clusterctl_labelled: "{{ swarm_labelled.labelled | default({'v': 1, 'warnings': [swarm_not_labelled]}) }}"
  vars:
    swarm_not_labelled:
      code: labels_not_sent
      message: "the labels of {{ inventory_hostname }} were not sent: {{ swarm_labelled.msg | default('') }}"
      hint: update the node again when the swarm works
  when: swarm_labelled is not skipped
