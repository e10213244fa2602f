---
# A door that fails here leaves its service without a report, which counts as a difference.
- name: Compare without failing
  block:
    - name: Verify and compare the other services
      ansible.builtin.include_role:
        name: "{{ clusterctl_left_door.service }}"
        tasks_from: "{{ clusterctl_left_door.door }}"
      loop: "{{ clusterctl_doors_left | rejectattr('door', 'in', ['check', 'before_restart']) | list }}"
      loop_control: {loop_var: clusterctl_left_door}
      vars:
        clusterctl_service: "{{ clusterctl_left_door.service }}"
  rescue:
    - name: Give up comparing
      ansible.builtin.debug:
        msg: The comparison is incomplete, so this node needs a converge.

- name: Report differences
  ansible.builtin.set_fact:
    clusterctl_differences: "{{ hostvars[inventory_hostname] | clusterctl_differences(clusterctl_selected) }}"
