---
# It follows the door survey, in which each node has said what its tasks need.
- name: Look for what the tasks of the other nodes need
  swarm_storage:
    op: read
    needs: "{{ hostvars | swarm_storage(ansible_play_hosts_all) | swarm_needs }}"
  register: swarm_offered
  failed_when: false
  when: hostvars | swarm_storage(ansible_play_hosts_all) | swarm_needs | length > 0
