---
- name: Refuse to change several members at once
  ansible.builtin.fail:
    msg: "the step {{ clusterctl_authority_step }} takes one member at a time: add --limit"
  when: clusterctl_authority_step not in ['create', 'finish'] and ansible_play_hosts_all | length > 1

- name: Take the step
  ansible.builtin.include_tasks: "authority_{{ clusterctl_authority_step }}.yml"
