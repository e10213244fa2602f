---
# The check has let ports pass that this run has just opened. Another firewall, or a rule of the operator, may still close them.
- name: Expect the ports to be open now
  ansible.builtin.set_fact:
    clusterctl_problems: []
    clusterctl_ports_opened_already: true

- name: Try the ports
  ansible.builtin.import_tasks: ports.yml

- name: Stop at ports that are still closed
  ansible.builtin.fail:
    msg: >-
      {{ clusterctl_problems | map(attribute='message') | join('; ') }}, even after clusterctl has added its rules:
      look for a rule that denies this, and for another firewall on the way
  when: clusterctl_problems | length > 0
