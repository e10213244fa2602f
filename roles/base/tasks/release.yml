---
- name: Remove the controller's access and its blocks on updates
  base_release:
    user: "{{ ansible_user | default('') }}"
    own_keys: "{{ clusterctl_own_keys | default([]) }}"
    controller: "{{ clusterctl_controller_id | default('') }}"
    previewing: "{{ clusterctl_previewing | default(false) }}"
  register: base_released

- name: Report what goes and what stays
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + base_released.notices }}"
