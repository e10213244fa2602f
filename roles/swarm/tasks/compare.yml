---
- name: Wait for the door verify
  ansible.builtin.meta: noop

# The door verify already reports a wrong membership, role or availability.
- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_swarm: "{{ hostvars | swarm_stale_entries(inventory_hostname) | map('regex_replace', '^', 'removed the stale member ') | list }}"
