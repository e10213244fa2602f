---
- name: Install packages
  ansible.builtin.include_role:
    name: "{{ clusterctl_machine_role }}"
    tasks_from: packages
  when: clusterctl_doors_left[0].door == 'packages'

- name: Upgrade
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: upgrade
  loop: "{{ clusterctl_selected if 'upgrade' in clusterctl_doors_left | map(attribute='door') | list else [] }}"
  loop_control: {loop_var: clusterctl_service}

- name: Unlock
  ansible.builtin.import_tasks: unlock.yml
