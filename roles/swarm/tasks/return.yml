---
# Brings back what ran before the work. In rolling work it reports what does not work again, which stops the job.
- name: Start the containers that the work has stopped
  swarm_containers:
    op: resume
    containers: "{{ swarm_containers_before }}"
    attended: "{{ not clusterctl_job_returns | default(false) }}"
    awaited: "{{ clusterctl_worked is defined }}"
  register: swarm_resumed
  failed_when: false
  ignore_unreachable: true
  when: swarm_containers_before | length > 0

- name: Wait for the tasks that could not move
  swarm_tasks:
    op: await_return
    members: "{{ hostvars | swarm_scheduled(inventory_hostname) }}"
    awaits: "{{ swarm_departure.awaits }}"
    wait: "{{ swarm_drain_wait }}"
  delegate_to: "{{ swarm_through }}"
  register: swarm_awaited
  when: swarm_departure.awaits | default({}) | length > 0 and 'services' not in swarm_note and clusterctl_availability == 'active'

- name: Wait until the services work again  # noqa: run-once[task]
  swarm_tasks:
    op: compare
    members: "{{ hostvars | swarm_all_scheduled(ansible_play_hosts) }}"
    worked: "{{ swarm_note }}"
    returns: "{{ clusterctl_job_returns | default(false) }}"
    awaits: "{{ (clusterctl_departures | default({})).values() | selectattr('awaits', 'defined') | map(attribute='awaits') | list | combine }}"
    leave_data: "{{ swarm_leave_data }}"
    wait: "{{ swarm_drain_wait }}"
    patience: "{{ swarm_wait }}"
  delegate_to: "{{ swarm_through }}"
  run_once: true
  register: swarm_compared
  when: "'services' in swarm_note"

# Such a unit may need the swarm's services, and may start containers.
- name: Wait until the host's own services work again
  base_host:
    op: compare
    order: "{{ clusterctl_order | default('') }}"
    host: "{{ inventory_hostname }}"
    exempt: "{{ base_unwatched_units | default([]) }}"
    drained: "{{ swarm_host_noted is not defined }}"
    attended: "{{ clusterctl_worked is not defined }}"
    wait: "{{ swarm_drain_wait }}"
    patience: "{{ swarm_wait }}"
  register: swarm_host_compared
  failed_when: false
  ignore_unreachable: true
  when: inventory_hostname in swarm_answering

- name: Add to the report of a patch
  ansible.builtin.set_fact:
    clusterctl_report: "{{ clusterctl_report | combine({'warnings': swarm_host_compared.notices}, list_merge='append') }}"
  when: swarm_host_compared.notices | default([]) | length > 0 and clusterctl_report is defined

- name: Wait until the containers work again
  swarm_containers:
    op: compare
    containers: "{{ swarm_containers_before }}"
    host: "{{ inventory_hostname }}"
    attended: "{{ clusterctl_worked is not defined }}"
    wait: "{{ swarm_wait }}"
  register: swarm_plain_compared
  failed_when: false
  ignore_unreachable: true
  when: swarm_containers_before | length > 0 and (clusterctl_worked is defined or not clusterctl_job_returns | default(false))

- name: Report the containers that keep failing after a maintenance
  ansible.builtin.set_fact:
    clusterctl_working: {v: 1, warnings: "{{ swarm_plain_compared.not_back }}"}
  when: clusterctl_worked is not defined and swarm_plain_compared.not_back | default([]) | length > 0

- name: Report what does not work
  ansible.builtin.set_fact:
    clusterctl_working: >-
      {{ hostvars | swarm_working(ansible_play_hosts, swarm_compared, swarm_note)
      | combine(swarm_compared | swarm_downtimes(swarm_note, swarm_plain | default({}), swarm_plain_compared)) }}
  when: clusterctl_worked is defined
