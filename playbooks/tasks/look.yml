---
# Verify doors without a verdict. A host that does not answer is left out after the first try.
- name: Begin
  clusterctl_node:
  register: clusterctl_begun

- name: Leave out hosts that do not answer
  ansible.builtin.meta: end_host
  when: clusterctl_begun.unreachable | default(false)

- name: Know this node
  ansible.builtin.set_fact:
  args: "{{ clusterctl_begun.facts }}"

- name: Look at the bundled services
  ansible.builtin.import_tasks: examine.yml
  vars:
    clusterctl_wanted_doors: "{{ clusterctl_looked_at | clusterctl_door('verify') }}"

- name: Look
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: verify
  loop: "{{ clusterctl_doors_left | map(attribute='service') | list }}"
  loop_control: {loop_var: clusterctl_service}
