---
# Runs the read-only doors in `clusterctl_wanted_doors` side by side. Those that cannot be bundled end up in `clusterctl_doors_left`.
# A comparison that is complete then is summed up at once, because each further task costs a process for each host.
- name: Examine the node
  clusterctl_doors:
    doors: "{{ clusterctl_wanted_doors }}"
    read_only: true
  register: clusterctl_bundled

- name: Judge with the answers of all nodes
  clusterctl_doors:
    read_only: true
    last: true
  register: clusterctl_bundled

- name: Keep the findings
  ansible.builtin.set_fact:
  args: "{{ clusterctl_bundled.facts | clusterctl_with_differences(*clusterctl_compared | default([])) }}"
