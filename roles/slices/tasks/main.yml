---
- name: Configure the slices
  ansible.builtin.import_tasks: configure.yml

- name: Apply the limits
  ansible.builtin.systemd:
    name: workloads.slice
    state: started
    enabled: true
    daemon_reload: true

- name: Move the running services
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: restarted
  loop: "{{ slices_misplaced }}"
