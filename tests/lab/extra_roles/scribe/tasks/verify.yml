---
- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_scribe: {v: 1, version: "1", healthy: true, message: ""}
