---
# The node would not come back from a restart of its engine. That is a problem only if a converge would restart it.
- name: Compare the packages and the engine
  ansible.builtin.include_role:
    name: "{{ clusterctl_left_door.service }}"
    tasks_from: "{{ clusterctl_left_door.door }}"
  loop: >-
    {{ [clusterctl_machine_role] | clusterctl_door('compare_packages')
    + clusterctl_selected | clusterctl_engines | clusterctl_door('verify') + clusterctl_selected | clusterctl_engines | clusterctl_door('compare') }}
  loop_control: {loop_var: clusterctl_left_door}

- name: Add the problem
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + [clusterctl_restart_problem] }}"
  when: >-
    clusterctl_restart_problem.locked and clusterctl_restart_problem.service in clusterctl_selected
    or hostvars[inventory_hostname] | clusterctl_restarts(clusterctl_selected | clusterctl_engines) | length > 0
