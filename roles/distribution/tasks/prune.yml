---
- name: Choose the replica that collects the garbage
  ansible.builtin.set_fact:
    distribution_replicas: "{{ clusterctl_replicas.distribution }}"
    distribution_collector: "{{ clusterctl_replicas.distribution | select('in', ansible_play_hosts) | first }}"
    distribution_obstacle: >-
      {{ 'the replica %s does not answer, and might take uploads' % distribution_absent[0] if distribution_absent
      else '' if clusterctl_needed_images is defined else 'no manager tells which images the services need' }}
  vars:
    distribution_absent: "{{ clusterctl_replicas.distribution | reject('in', ansible_play_hosts) | list }}"

- name: Report why nothing is deleted
  ansible.builtin.set_fact:
    clusterctl_warnings: >-
      {{ clusterctl_warnings | default([]) + [{'service': 'distribution', 'code': 'not_pruned', 'once': true,
      'message': 'the registry keeps its garbage, because ' ~ distribution_obstacle, 'hint': 'repair that first'}] }}
  when: distribution_obstacle != '' and inventory_hostname == distribution_collector

- name: Find the garbage
  distribution_prune:
    op: find
    needed: "{{ clusterctl_needed_images }}"
  register: distribution_found
  when: distribution_obstacle == '' and inventory_hostname == distribution_collector

- name: Report what would be deleted
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + distribution_found.notices | default([]) }}"
  when: clusterctl_previewing | default(false) | bool is true

- name: Delete the garbage
  ansible.builtin.include_tasks: collect.yml
  when: distribution_obstacle == '' and not clusterctl_previewing | default(false)
