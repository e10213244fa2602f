---
- name: Restart the replica with or without uploads
  distribution_prune:
    op: "{{ distribution_turn[1] }}"
  when: inventory_hostname == distribution_turn[0]

- name: Note that the replica is read-only
  ansible.builtin.set_fact:
    distribution_read_only: true
  when: inventory_hostname == distribution_turn[0] and distribution_turn[1] == 'stop_uploads'
