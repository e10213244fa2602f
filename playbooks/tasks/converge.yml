---
# One step of a loop over services. The condition is here and not at the loop, because Ansible orders includes by their first mention on any host.
- name: Converge the service
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: main
  when: clusterctl_service in clusterctl_due
