---
- name: Look at the slices, and for settings that are overridden
  clusterctl_overridden:
    units: "{{ ['workloads.slice', 'clusterctl.slice'] + (['datacenter.slice'] if slices_with_datacenter else []) }}"
  register: slices_unit

- name: Look where the engine and the containers of UCP and DTR run
  slices_places:
    units: [docker.service, containerd.service]
    containers: "{{ slices_with_datacenter }}"
  register: slices_placed

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_slices: "{{ slices_unit | clusterctl_unit_fact | combine({'warnings': slices_unit.findings + slices_placed.findings}) }}"
