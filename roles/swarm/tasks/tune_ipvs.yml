---
# Clients may enter at any node (module_utils/swarm_ipvs.py). A node that does not answer serves none, and must not hold up the work.
- name: Let IPVS forget the connections to stopped tasks  # noqa: run-once[task]
  swarm_containers:
    op: tune_ipvs
  loop: "{{ [] if swarm_abrupt or clusterctl_only_undo | default(false) else clusterctl_untuned_ipvs | default(groups['all']) }}"
  loop_control: {loop_var: swarm_untuned}
  delegate_to: "{{ swarm_untuned }}"
  run_once: true
  failed_when: false
  ignore_unreachable: true
