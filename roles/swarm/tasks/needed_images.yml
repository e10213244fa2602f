---
- name: List the images that services need
  swarm_stock:
    op: images
  delegate_to: "{{ clusterctl_peer | default('') or inventory_hostname }}"
  register: swarm_needs
  failed_when: false
  ignore_unreachable: true
  when: inventory_hostname == ansible_play_hosts[0]

- name: Tell the other services
  ansible.builtin.set_fact:
    clusterctl_needed_images: "{{ hostvars[ansible_play_hosts[0]].swarm_needs.images }}"
  when: hostvars[ansible_play_hosts[0]].swarm_needs.images is defined
