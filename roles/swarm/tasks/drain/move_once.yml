---
# One call serves all hosts, because their tasks count towards the same limits.
- name: Move tasks a few at a time  # noqa: run-once[task]
  swarm_tasks:
    op: "{{ swarm_move.op }}"
    members: "{{ swarm_move.members }}"
    stranded: "{{ swarm_move.stranded | default([]) }}"
    services: "{{ swarm_move.services | default([]) }}"
    to: "{{ swarm_move.to | default([]) }}"
    due: "{{ hostvars | swarm_all_scheduled(clusterctl_still_due | default([])) if clusterctl_still_due | default([]) | length <= 20 else [] }}"
    ports: "{{ clusterctl_answered.ports | default([]) }}"
    host: "{{ inventory_hostname }}"
    state: "{{ swarm_moved.state | default({}) }}"
    untuned: "{{ clusterctl_untuned_ipvs | default(groups['all']) }}"
    tuning_failures: "{{ swarm_tuned.results | default([]) | swarm_tuning_failures }}"
    leave_data: "{{ swarm_leave_data }}"
    storage: "{{ hostvars | swarm_storage(ansible_play_hosts_all) }}"
    abrupt: "{{ swarm_abrupt }}"
    change_services: "{{ clusterctl_change_services | default(false) }}"
    accept_downtime: "{{ clusterctl_accept_downtime | default(false) }}"
    wait: "{{ swarm_deadline }}"
    strict: "{{ clusterctl_drain_deadline is defined }}"
  delegate_to: "{{ swarm_through }}"
  run_once: true
  register: swarm_moved

# The next two tasks need ignore_errors, because with run_once Ansible would end the play at a node that does not answer.
# Clients may enter at any node (module_utils/swarm/looks/ipvs.py). The next step warns of a node on which this fails.
- name: Let IPVS forget the connections to stopped tasks  # noqa: run-once[task]
  swarm_containers:
    op: tune_ipvs
  loop: "{{ swarm_moved.tune | default([]) }}"
  loop_control: {loop_var: swarm_untuned}
  delegate_to: "{{ swarm_untuned }}"
  run_once: true
  register: swarm_tuned
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true

# The next step notices a container that has not stopped.
- name: Stop tasks on their nodes  # noqa: run-once[task] ignore-errors
  swarm_containers:
    op: stop
    tasks: "{{ swarm_stop.tasks }}"
  loop: "{{ swarm_moved.stop | default([]) }}"
  loop_control: {loop_var: swarm_stop, label: "{{ swarm_stop.host }}"}
  delegate_to: "{{ swarm_stop.host }}"
  run_once: true
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
