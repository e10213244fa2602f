---
# Runs the door `prune`. With `clusterctl_previewing`, the doors only say what they would delete.
- name: Ask the scheduler which images its services need
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: needed_images
  loop: "{{ clusterctl_services | clusterctl_schedulers }}"
  loop_control: {loop_var: clusterctl_service}

- name: Find the services that can be pruned
  clusterctl_doors:
    doors: "{{ clusterctl_pruned[inventory_hostname] | default([]) | clusterctl_door('prune', optional=true) }}"
    last: true
  register: clusterctl_bundled

- name: Prune
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: prune
  loop: "{{ clusterctl_bundled.facts.clusterctl_doors_left | map(attribute='service') | list }}"
  loop_control: {loop_var: clusterctl_service}
