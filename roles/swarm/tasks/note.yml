---
# Notes what works before a batch. It fails if something of the batch before does not work.
- name: Note which services work  # noqa: run-once[task]
  swarm_tasks:
    op: note
    members: "{{ hostvars | swarm_all_scheduled(ansible_play_hosts) }}"
    worked: "{{ clusterctl_worked }}"
    undrained: "{{ clusterctl_data_step is defined }}"
    wait: "{{ swarm_drain_wait }}"
    patience: "{{ swarm_wait }}"
  delegate_to: "{{ swarm_through }}"
  run_once: true
  register: swarm_noted
  when: clusterctl_worked is defined

- name: Look at what had not come back
  ansible.builtin.include_tasks: drain/note_missing.yml
  when: clusterctl_worked.containers | default({}) | length > 0 or clusterctl_worked.units | default([]) | length > 0 or swarm_noted.not_back | default([]) | length > 0

- name: Report what works
  ansible.builtin.set_fact:
    clusterctl_working: {v: 1, worked: "{{ swarm_noted.worked }}"}
  when: swarm_noted.worked is defined and inventory_hostname == ansible_play_hosts[0]

- name: Note the containers that belong to no service
  swarm_containers:
    op: list
  register: swarm_plain
  failed_when: false
  ignore_unreachable: true
  when: inventory_hostname in clusterctl_coming_back | default(ansible_play_hosts)

- name: Note the host's own services
  base_host:
    op: note
    order: "{{ clusterctl_order | default('') }}"
  register: swarm_host_noted
  failed_when: false
  ignore_unreachable: true
  when: inventory_hostname in clusterctl_coming_back | default(ansible_play_hosts)
