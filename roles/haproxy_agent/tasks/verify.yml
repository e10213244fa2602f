---
- name: Ask systemd about the service
  ansible.builtin.systemd:
    name: clusterctl-haproxy-agent.service
  register: haproxy_agent_unit
  failed_when: false

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_haproxy_agent: "{{ haproxy_agent_unit | clusterctl_unit_fact }}"
