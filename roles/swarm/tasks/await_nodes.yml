---
- name: Wait until the other nodes have found this manager
  swarm_recovery:
    op: reconnect
  register: swarm_reconnected

- name: Report the nodes that have not
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + swarm_reconnected.notices }}"

- name: Start the containers that the restart of the engine has stopped
  ansible.builtin.import_tasks: drain/resume_noted.yml

- name: Give the data of the tasks back
  ansible.builtin.import_tasks: recovery/settle_task_data.yml
  vars:
    swarm_judge: "{{ inventory_hostname }}"
