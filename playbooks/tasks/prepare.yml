---
- name: Install packages
  ansible.builtin.include_role:
    name: "{{ clusterctl_machine_role }}"
    tasks_from: packages
  when: clusterctl_doors_left[0].door == 'packages'

- name: Converge what needs no cluster
  ansible.builtin.include_tasks: converge.yml
  loop: "{{ clusterctl_standalone }}"
  loop_control: {loop_var: clusterctl_service}
  vars:
    clusterctl_due: "{{ clusterctl_doors_left | map(attribute='service') | list }}"

- name: Unlock
  ansible.builtin.import_tasks: unlock.yml
