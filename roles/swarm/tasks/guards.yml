---
- name: Ask whether any service has local data
  swarm_guards:
    op: ask
  delegate_to: "{{ swarm_guard_asked }}"
  register: swarm_guards_asked
  when: inventory_hostname == ansible_play_hosts_all[0]

- name: Keep the guards
  when: hostvars[ansible_play_hosts_all[0]].swarm_guards_asked.needed | default(false)
  vars:
    swarm_guard_mode: "{{ clusterctl_guards | default('job') | swarm_guard_mode }}"
    swarm_guard_paths: "{{ hostvars[ansible_play_hosts_all[0]].swarm_guards_asked.paths }}"
    swarm_guard_manager: "{{ swarm_guard_asked }}"
  block:
    - name: Place and lift them
      ansible.builtin.include_tasks: data/guard.yml
      when: clusterctl_guards_survey | default(true)

    - name: Keep the pins, and lead the tasks that hit guards to their data
      swarm_guards:
        op: lead
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded', 'swarm_placed']) }}"
        backed_up: "{{ clusterctl_backed_up | default([]) }}"
        as_of: "{{ swarm_guards_asked.as_of }}"
        leave_data: "{{ swarm_leave_data }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_led
      when: inventory_hostname == ansible_play_hosts_all[0] and clusterctl_guards_lead | default(true)

- name: Report
  ansible.builtin.set_fact:
    clusterctl_report: {v: 1, warnings: "{{ swarm_led.notices | default([]) + hostvars | swarm_guard_notices(ansible_play_hosts_all) }}"}
  when: inventory_hostname == ansible_play_hosts_all[0]
