---
# The door compare runs these tasks in check mode.
- name: Read the settings in use, before an update that the daemon has started
  ansible.builtin.command:
    argv: [grep, -x, -e, listen registry, -e, backend registry-storage, "{{ haproxy_etc }}/haproxy.cfg"]
  register: haproxy_sections
  changed_when: false
  failed_when: false
  check_mode: false
  when: clusterctl_unasked | default(false)

- name: Write the service's files
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "{{ item.mode }}"
    validate: "{{ item.validate | default(omit) }}"
  loop: "{{ haproxy_files }}"
  loop_control: {label: "{{ item.dest }}"}
  diff: false
  register: haproxy_written

# A handler would be lost if the run broke off. The unit notes when it has started, and this finds what has changed since.
- name: Find files that are newer than the running service
  ansible.builtin.command:
    argv: [find, "{{ haproxy_etc }}", /etc/systemd/system/clusterctl-haproxy.service, /usr/sbin/haproxy,
           -type, f, -cnewer, /run/clusterctl-haproxy/started]
  register: haproxy_outdated
  changed_when: false
  failed_when: false
  check_mode: false

# If a reload cannot bind a port, haproxy goes on with its former settings.
- name: Find ports that the service does not listen on
  clusterctl_listeners:
    service: haproxy
    unit: clusterctl-haproxy.service
    ports: "{{ haproxy_wanted_ports }}"
  register: haproxy_sockets
