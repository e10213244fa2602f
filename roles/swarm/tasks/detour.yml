---
- name: Keep the data of the tasks
  ansible.builtin.import_tasks: recovery/keep_task_data.yml
  when: not clusterctl_recovered | default(false)

# A node on which this fails may still find the survivor by itself, and the door await_nodes reports it if it does not.
- name: Start or end the redirection to the survivor
  swarm_recovery:
    op: "{{ 'end_redirect' if clusterctl_recovered | default(false) else 'redirect' }}"
    address: "{{ swarm_alive | first }}"
    addresses: "{{ swarm_alive }}"
    port: "{{ swarm_port }}"
    gossip_port: "{{ swarm_gossip_port }}"
  vars:
    swarm_alive: "{{ hostvars | swarm_living(groups.clusterctl_targets | first) }}"
  failed_when: false

- name: Give the data of the tasks back
  ansible.builtin.import_tasks: recovery/settle_task_data.yml
  vars:
    swarm_judge: "{{ groups.clusterctl_targets | first }}"
  when: clusterctl_recovered | default(false)
