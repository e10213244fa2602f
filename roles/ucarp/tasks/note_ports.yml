---
- name: Look at the managers
  ansible.builtin.import_tasks: look_at_managers.yml

- name: Note the ports that answer at the address
  ansible.builtin.set_fact:
    clusterctl_answered: "{{ (ucarp_managers_seen | ucarp_before_work).answered }}"

- name: Take the address from a manager that is drained, now or at the end of the drain
  ansible.builtin.include_tasks: "{{ 'move.yml' if 'move' in ucarp_decision else 'mark.yml' }}"
  vars:
    ucarp_decision: "{{ ucarp_managers_seen | ucarp_before_work }}"
  when: "'move' in ucarp_decision or 'marks' in ucarp_decision"
