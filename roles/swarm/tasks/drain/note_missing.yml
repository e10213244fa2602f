---
- name: Look again at the containers that had not come back
  swarm_containers:
    op: compare
    containers: "{{ clusterctl_worked.containers[swarm_earlier] }}"
    host: "{{ swarm_earlier }}"
    wait: "{{ swarm_wait }}"
  loop: "{{ clusterctl_worked.containers | default({}) | list | intersect(clusterctl_asked_again | default(swarm_answering)) }}"
  loop_control: {loop_var: swarm_earlier}
  delegate_to: "{{ swarm_earlier }}"
  register: swarm_rechecked
  failed_when: false
  ignore_unreachable: true

- name: Look again at the units that had not come back
  base_host:
    op: compare
    order: "{{ clusterctl_order | default('') }}"
    host: "{{ swarm_earlier }}"
    exempt: "{{ hostvars[swarm_earlier].base_unwatched_units | default([]) }}"
    may_start: false
    patience: "{{ swarm_wait }}"
  loop: "{{ clusterctl_worked.units | default([]) | intersect(clusterctl_asked_again | default(swarm_answering)) }}"
  loop_control: {loop_var: swarm_earlier}
  delegate_to: "{{ swarm_earlier }}"
  register: swarm_units_rechecked
  failed_when: false
  ignore_unreachable: true

- name: Report what does not work
  ansible.builtin.set_fact:
    clusterctl_working:
      v: 1
      warnings: >-
        {{ swarm_noted.not_back | default([])
        + swarm_rechecked.results | default([]) | swarm_still_missing(clusterctl_worked.containers | default({}) | list)
        + swarm_units_rechecked.results | default([]) | swarm_still_missing(clusterctl_worked.units | default([]), 'units') }}

- name: Refuse to begin
  ansible.builtin.fail:
    msg: "{{ clusterctl_working.warnings[0].message }}"
  when: clusterctl_working.warnings | length > 0
