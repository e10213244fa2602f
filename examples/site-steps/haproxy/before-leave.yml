---
# Takes the node out of an outside HAProxy, and lets its requests end.
- name: Send the node no new requests
  ansible.builtin.include_tasks: haproxy.yml
  vars: {balancer_action: drain, balancer_column: scur, balancer_awaits: 0$}
  when: not clusterctl_broken | default(false)

- name: Take the node out of the load balancer
  ansible.builtin.include_tasks: haproxy.yml
  vars: {balancer_action: maint, balancer_column: status, balancer_awaits: MAINT}
