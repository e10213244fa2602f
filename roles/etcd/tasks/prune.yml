---
- name: Prune the followers one at a time
  ansible.builtin.include_tasks: prune_member.yml
  vars:
    etcd_followers_only: true
  loop: "{{ clusterctl_managers | select('in', clusterctl_pruned) | list }}"
  loop_control: {loop_var: etcd_turn}

- name: Prune the leader last, so that the lead changes only once
  ansible.builtin.include_tasks: prune_member.yml
  vars:
    etcd_followers_only: false
  loop: "{{ clusterctl_managers | select('in', clusterctl_pruned) | list }}"
  loop_control: {loop_var: etcd_turn}
  when: hostvars[etcd_turn].etcd_prunes_last | default(false)
