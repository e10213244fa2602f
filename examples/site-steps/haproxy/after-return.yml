---
# Puts the node back into an outside HAProxy, and waits until it has passed the health check there.
- name: Put the node back into the load balancer
  ansible.builtin.include_tasks: haproxy.yml
  vars: {balancer_action: ready, balancer_column: status, balancer_awaits: (UP|no check)$}
