---
# The door compare runs these tasks in check mode.
- name: Write the slices
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "0644"
  loop: "{{ slices_files }}"
  loop_control: {label: "{{ item.dest }}"}
  register: slices_written

# With a slash at the end, copy creates the folder.
- name: Assign the services to their slice
  ansible.builtin.copy:
    src: clusterctl-slice.conf
    dest: "{{ item }}/"
    mode: "0644"
    directory_mode: "0755"
  loop: "{{ slices_folders }}"
  register: slices_assigned

- name: Ask where the services run
  ansible.builtin.command:  # noqa: command-instead-of-module
    argv: "{{ ['systemctl', 'show', '--property=ControlGroup', '--value'] + slices_units }}"
  register: slices_places
  changed_when: false
  check_mode: false

- name: Note the services that run elsewhere
  ansible.builtin.set_fact:
    slices_misplaced: "{{ slices_places.stdout_lines | select | reject('search', '/clusterctl.slice/') | map('basename') | list }}"
