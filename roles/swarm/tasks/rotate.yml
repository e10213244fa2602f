---
- name: Wait until this manager has a leader
  swarm_rotation:
    step: find-leader
    wait: "{{ swarm_verify_wait }}"
  when: clusterctl_role == 'manager'

# Managers come first among the targets. If only workers are left, the first one asks its peer.
- name: Choose the node that takes the step
  ansible.builtin.set_fact:
    swarm_rotator: "{{ inventory_hostname if clusterctl_rotation_step == 'confirm-unlock-key' else ansible_play_hosts[0] }}"

# `no_log` would hide an error as well, so the next task reports it.
- name: Take the step in the rotation
  swarm_rotation:
    step: "{{ clusterctl_rotation_step }}"
    replaces: "{{ clusterctl_rotation_from | default('') }}"
    key_file: "{{ clusterctl_rotation_file | default('') }}"
    unlock_key: "{{ swarm_unlock_key if clusterctl_rotation_step == 'confirm-unlock-key' else '' }}"
    members: "{{ swarm_known if clusterctl_rotation_step == 'read-ca' else clusterctl_rotation_members | default([]) }}"
    awaited: "{{ ansible_play_hosts | map('extract', hostvars, 'clusterctl_recorded') | map(attribute='swarm', default='') | list }}"
    wait: "{{ swarm_wait }}"
  delegate_to: "{{ (clusterctl_role != 'manager' and clusterctl_peer | default('')) or inventory_hostname }}"
  when: inventory_hostname == swarm_rotator
  vars:
    swarm_known: "{{ clusterctl_members | default('') | regex_findall('(?m)^swarm ([^ ]+) ') }}"
  register: swarm_rotated
  no_log: true
  failed_when: false
  ignore_unreachable: true

- name: Report why the step has failed
  ansible.builtin.fail:
    msg: "{{ hostvars[swarm_rotator].swarm_rotated.msg | default('no reason is known') }}"
  when: hostvars[swarm_rotator].swarm_rotated.report is not defined

- name: Require a certificate of the new CA
  ansible.builtin.fail:
    msg: the swarm does not list {{ inventory_hostname }} with a certificate of the new CA; its engine must run and reach the managers
  when:
    - clusterctl_rotation_step == 'confirm-ca'
    - clusterctl_recorded.swarm | default('') not in hostvars[swarm_rotator].swarm_rotated.renewed

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: "{{ hostvars[swarm_rotator].swarm_rotated.report }}"
