---
- name: Check
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: check
  loop: "{{ clusterctl_doors_left | selectattr('door', 'eq', 'check') | map(attribute='service') | list }}"
  loop_control: {loop_var: clusterctl_service}

- name: Show warnings
  ansible.builtin.debug:
    var: clusterctl_warnings
  when: clusterctl_warnings | length > 0

- name: Report problems
  ansible.builtin.fail:
    msg: "{{ clusterctl_problems | map(attribute='message') | join('; ') }}"
  when: clusterctl_problems | length > 0

- name: Compare
  ansible.builtin.import_tasks: compare.yml
  when: clusterctl_compare | default(false) | bool is true
