---
- name: Check
  ansible.builtin.include_role:
    name: "{{ clusterctl_left_door.service }}"
    tasks_from: "{{ clusterctl_left_door.door }}"
  loop: "{{ clusterctl_doors_left | selectattr('door', 'in', ['check', 'before_restart']) | list }}"
  loop_control: {loop_var: clusterctl_left_door}
  vars:
    clusterctl_service: "{{ clusterctl_left_door.service }}"

- name: Refuse a restart that the node would not come back from
  ansible.builtin.include_tasks: refuse_restart.yml
  when: clusterctl_restart_problem is defined and clusterctl_problems | length == 0

- name: Show the warnings of a node that is refused
  ansible.builtin.debug:
    var: clusterctl_warnings
  when: clusterctl_warnings | length > 0 and clusterctl_problems | length > 0

- name: Report problems
  ansible.builtin.fail:
    msg: "{{ clusterctl_problems | map(attribute='message') | join('; ') }}"
  when: clusterctl_problems | length > 0

- name: Compare
  ansible.builtin.import_tasks: compare.yml
  when: clusterctl_compare | default(false) | bool is true
