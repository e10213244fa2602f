---
# Idempotent from any partial state: what the node believes is compared with what the cluster knows.
- name: Look at this node
  clusterctl_swarm:
  register: swarm_here

# Ansible takes time even for the tasks that it skips, so a member that is in order gets no others.
- name: Ask a manager about a member
  ansible.builtin.import_tasks: membership/ask.yml
  vars:
    swarm_peer: "{{ hostvars | swarm_peer(inventory_hostname, swarm_here, []) }}"
    swarm_anew: false
  when:
    - swarm_here.state == 'active' and swarm_peer != '' and not swarm_here | swarm_moved(clusterctl_node)
    - hostvars | swarm_copy_of(inventory_hostname, swarm_here) == ''

- name: Settle the node in the swarm
  ansible.builtin.include_tasks: membership/settle.yml
  when: >-
    swarm_asked is skipped or not swarm_asked.known or not swarm_asked.settled or swarm_asked.older | length > 0
    or swarm_asked.operators or swarm_asked.labels_wait or clusterctl_scheduler_labels.new | default(false)
