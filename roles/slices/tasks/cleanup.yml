---
# Stopping a slice would stop all that runs in it. Each service leaves its slice with its next start.
- name: Remove the slices and the assignments
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: >-
    {{ slices_drop_ins + slices_volplugin_drop_ins + slices_datacenter_paths
    + ['/etc/systemd/system/clusterctl.slice', '/etc/systemd/system/workloads.slice', '/etc/systemd/system/slices.target.wants/workloads.slice'] }}
  when: clusterctl_cleanup_level != 'membership'

- name: Remove the folders that are empty now
  ansible.builtin.command:
    argv: "{{ ['find'] + slices_folders + ['-maxdepth', '0', '-empty', '-print', '-delete'] }}"
  register: slices_emptied
  changed_when: slices_emptied.stdout != ''
  failed_when: false

- name: Lift the limits
  ansible.builtin.systemd:
    daemon_reload: true
