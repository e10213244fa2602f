---
# Reads the machines of every BMC in the group `clusterctl_bmcs`, all at the same time. It contacts no node.
- name: Scan
  hosts: clusterctl_bmcs
  strategy: linear
  gather_facts: false
  become: false
  connection: local
  any_errors_fatal: false
  tasks:
    - name: Read the machines
      clusterctl_bmc:
        bmc: "{{ clusterctl_bmc }}"
        action: scan
      register: clusterctl_answer

    - name: Report the machines
      ansible.builtin.set_fact:
        clusterctl_machines:
          v: 1
          edition: "{{ clusterctl_bmc_edition | default(0) }}"
          machines: "{{ clusterctl_answer.machines | default([]) }}"
          problem: "{{ clusterctl_answer.problem | default(false) }}"

    - name: Report the problem
      ansible.builtin.fail:
        msg: "{{ clusterctl_answer.problem.message }}"
      when: clusterctl_answer.problem is defined
