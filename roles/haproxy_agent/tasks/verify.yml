---
- name: Ask systemd about the service
  clusterctl_overridden:
    units: [clusterctl-haproxy-agent.service]
  register: haproxy_agent_unit

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_haproxy_agent: "{{ haproxy_agent_unit | clusterctl_unit_fact }}"
