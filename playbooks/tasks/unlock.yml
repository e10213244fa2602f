---
# Follows whatever may have restarted the engine.
- name: Unlock the scheduler
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: unlock
  loop: "{{ clusterctl_services | clusterctl_schedulers }}"
  loop_control: {loop_var: clusterctl_service}
