---
# The first manager that has a leader takes the step `swarm_step` for all hosts.
- name: Wait until this manager has a leader
  swarm_shutdown:
    op: await_leader
    wait: "{{ swarm_wait if swarm_step == 'start' else swarm_verify_wait }}"
  when: clusterctl_role == 'manager'

- name: Choose the manager that takes the step
  ansible.builtin.set_fact:
    swarm_actor: "{{ ansible_play_hosts[0] }}"

- name: Look for anonymous volumes
  ansible.builtin.include_tasks: drain/ask_all.yml
  when: inventory_hostname == swarm_actor and swarm_step == 'examine'

- name: Take the step for the whole swarm
  swarm_shutdown:
    op: "{{ swarm_step }}"
    members: "{{ clusterctl_scheduled }}"
    awaited: "{{ ansible_play_hosts }}"
    leave_data: "{{ swarm_leave_data }}"
    storage: "{{ hostvars | swarm_storage([inventory_hostname]) if swarm_step == 'examine' else {} }}"
    unfit: "{{ hostvars | swarm_lacking_mounts(ansible_play_hosts_all) }}"
    unlock_key: "{{ swarm_unlock_key if swarm_step == 'examine' else '' }}"
    deadline: "{{ clusterctl_drain_deadline | default(-1) }}"
    wait: "{{ swarm_wait }}"
  register: swarm_stepped
  failed_when: false
  when: inventory_hostname == swarm_actor and clusterctl_role == 'manager'

- name: Report why the step has failed
  ansible.builtin.fail:
    msg: "{{ hostvars[swarm_actor].swarm_stepped.msg | default('no manager is part of a majority') }}"
  when: hostvars[swarm_actor].swarm_stepped.findings is not defined

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: {v: 1, waits_for_data: "{{ swarm_stepped.waits_for_data | default(false) }}"}
    clusterctl_warnings: "{{ swarm_stepped.findings }}"
  when: inventory_hostname == swarm_actor
