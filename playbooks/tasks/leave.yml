---
# One host gives up its place in the services of `clusterctl_given_up`, the last one first.
- name: Clean up
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: cleanup
  loop: >-
    {{ clusterctl_given_up | clusterctl_select(clusterctl_only_services | default([]))
    | reject('in', clusterctl_cleanup.spared | default([])) | list | reverse | list }}
  loop_control: {loop_var: clusterctl_service}

# Managers that were added to the operator's swarm give up their votes through one that stays in it.
- name: This host is no member any more
  ansible.builtin.set_fact:
    clusterctl_left: true
  when: not clusterctl_cleanup.stays_in_swarm | default(false)
