---
- name: List the images that services need
  swarm_stock:
    op: images
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  register: swarm_needs
  failed_when: false
  ignore_unreachable: true
  when: inventory_hostname == clusterctl_asker | default(ansible_play_hosts[0])

- name: Note whether a manager has answered
  ansible.builtin.set_fact:
    clusterctl_scheduler_answered: "{{ hostvars[clusterctl_asker | default(ansible_play_hosts[0])].swarm_needs.images is defined }}"

- name: Tell the other services
  ansible.builtin.set_fact:
    clusterctl_needed_images: "{{ hostvars[clusterctl_asker | default(ansible_play_hosts[0])].swarm_needs.images }}"
  when: clusterctl_scheduler_answered
