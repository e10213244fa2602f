---
- name: Ask the scheduler for unfinished work
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: before_release
  loop: "{{ clusterctl_services | clusterctl_schedulers }}"
  loop_control: {loop_var: clusterctl_service}
  when: inventory_hostname == clusterctl_release_asker
  vars:
    clusterctl_release_asker: "{{ ansible_play_hosts | select('in', clusterctl_release.members) | first | default('') }}"

- name: Ask what the machine would lose
  ansible.builtin.include_role:
    name: "{{ clusterctl_machine_role }}"
    tasks_from: release
    apply: {check_mode: true}
