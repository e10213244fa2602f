---
- name: Prune the members one at a time
  ansible.builtin.include_tasks: prune_member.yml
  loop: "{{ clusterctl_managers | select('in', clusterctl_pruned) | list }}"
  loop_control: {loop_var: etcd_turn}
