---
# Runs the read-only doors in `clusterctl_wanted_doors` side by side. Those that cannot be bundled end up in `clusterctl_doors_left`.
- name: Examine the node
  clusterctl_doors:
    doors: "{{ clusterctl_wanted_doors }}"
  register: clusterctl_bundled

- name: Judge with the answers of all nodes
  clusterctl_doors:
    last: true
  register: clusterctl_bundled

- name: Keep the findings
  ansible.builtin.set_fact:
  args: "{{ clusterctl_bundled.facts }}"
