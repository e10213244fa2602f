---
- name: Look at the slices, and for settings that are overridden
  clusterctl_overridden:
    units: [workloads.slice, clusterctl.slice]
  register: slices_unit

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_slices: "{{ slices_unit | clusterctl_unit_fact | combine({'warnings': slices_unit.findings}) }}"
