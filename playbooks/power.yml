---
# Gives `clusterctl_bmc_action` to every BMC in the group `clusterctl_bmcs`, for its `clusterctl_bmc_machines`. It contacts no node.
- name: Power
  hosts: clusterctl_bmcs
  strategy: linear
  gather_facts: false
  become: false
  connection: local
  any_errors_fatal: false
  tasks:
    - name: Identify the machines, give the order and read it back
      clusterctl_bmc:
        bmc: "{{ clusterctl_bmc }}"
        action: "{{ clusterctl_bmc_action }}"
        machines: "{{ clusterctl_bmc_machines }}"
        wait: "{{ lookup('ansible.builtin.env', 'CLUSTERCTL_BMC_WAIT') }}"
      register: clusterctl_answer

    - name: Report the power
      ansible.builtin.set_fact:
        clusterctl_power:
          v: 1
          edition: "{{ clusterctl_bmc_edition | default(0) }}"
          nodes: "{{ clusterctl_answer.nodes }}"
          problem: "{{ clusterctl_answer.problem | default(false) }}"

    - name: Report the problems
      ansible.builtin.fail:
        msg: "{{ clusterctl_troubled | map(attribute='problem.message') | unique | join('. ') }}"
      vars:
        clusterctl_troubled: "{{ clusterctl_answer.nodes.values() | selectattr('problem', 'defined') | list }}"
      when: clusterctl_troubled | length > 0
