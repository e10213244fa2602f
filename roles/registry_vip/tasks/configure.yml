---
# The door compare runs these tasks in check mode.
- name: Write the service's files
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "{{ item.mode }}"
  loop: "{{ registry_vip_files }}"
  loop_control: {label: "{{ item.dest }}"}
  diff: false
  register: registry_vip_written

# A handler would be lost if the run broke off. The unit notes when it has started, and this finds what has changed since.
- name: Find files that are newer than the running service
  ansible.builtin.command:
    argv: [find, "{{ registry_vip_etc }}", /etc/systemd/system/clusterctl-registry-vip.service, /usr/sbin/keepalived,
           -type, f, -cnewer, /run/clusterctl-registry-vip/started]
  register: registry_vip_outdated
  changed_when: false
  failed_when: false
  check_mode: false
