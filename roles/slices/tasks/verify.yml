---
- name: Ask systemd about the service
  ansible.builtin.systemd:
    name: workloads.slice
  register: slices_unit
  failed_when: false

- name: Find settings that are overridden
  clusterctl_overridden:
    units: [clusterctl.slice, workloads.slice]
  register: slices_overridden

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_slices: "{{ slices_unit | clusterctl_unit_fact | combine({'warnings': slices_overridden.findings}) }}"
