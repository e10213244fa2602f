---
# Runs the door `found` on all nodes at once. It has up to five phases, and all nodes finish one before the next begins. A service that it does
# not complete, for example because a cluster exists, is converged in turns afterwards. The phases pass join tokens on, hence `no_log`.
- name: Prepare the founding
  clusterctl_doors:
    doors: "{{ [] if clusterctl_peer | default('') or ansible_check_mode else clusterctl_selected | clusterctl_clustered | clusterctl_door('found') }}"
    leading: true
  register: clusterctl_bundled
  no_log: true

- name: Start the cluster
  clusterctl_doors:
  register: clusterctl_bundled
  no_log: true

- name: Join the cluster
  clusterctl_doors:
  register: clusterctl_bundled
  no_log: true

- name: Admit the members
  clusterctl_doors:
  register: clusterctl_bundled
  no_log: true

- name: Conclude the founding
  clusterctl_doors:
    last: true
  register: clusterctl_bundled
  no_log: true

- name: Keep the results
  ansible.builtin.set_fact:
  args: "{{ clusterctl_bundled.facts | combine({'clusterctl_founded': clusterctl_complete}) }}"
  vars:
    clusterctl_complete: "{{ clusterctl_selected | clusterctl_clustered | clusterctl_unfounded(clusterctl_bundled.facts) == [] }}"
