---
# Runs the door `verify` of the services in `clusterctl_looked_at`.
- name: Look at the bundled services
  ansible.builtin.import_tasks: examine.yml
  vars:
    clusterctl_wanted_doors: "{{ clusterctl_looked_at | clusterctl_door('verify') }}"

- name: Look
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: verify
  loop: "{{ clusterctl_doors_left | map(attribute='service') | list }}"
  loop_control: {loop_var: clusterctl_service}
