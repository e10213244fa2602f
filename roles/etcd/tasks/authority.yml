---
- name: Refuse to change several members at once
  ansible.builtin.fail:
    msg: "the step {{ clusterctl_authority_step }} takes one member at a time: add --limit"
  when: clusterctl_authority_step not in ['create', 'finish'] and ansible_play_hosts_all | length > 1

- name: Create the new authority
  ansible.builtin.include_tasks: authority_create.yml
  when: clusterctl_authority_step == 'create'

- name: Trust the new authority
  ansible.builtin.include_tasks: authority_trust.yml
  when: clusterctl_authority_step == 'trust'

- name: Get a certificate from the new authority
  ansible.builtin.include_tasks: authority_issue.yml
  when: clusterctl_authority_step == 'issue'

- name: Drop the old authority
  ansible.builtin.include_tasks: authority_drop.yml
  when: clusterctl_authority_step == 'drop'

- name: Finish the rotation
  ansible.builtin.include_tasks: authority_finish.yml
  when: clusterctl_authority_step == 'finish'
