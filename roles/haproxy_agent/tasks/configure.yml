---
# The door compare runs these tasks in check mode.
- name: Write the service's files
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "{{ item.mode }}"
  loop: "{{ haproxy_agent_files }}"
  loop_control: {label: "{{ item.dest }}"}
  register: haproxy_agent_written

# A handler would be lost if the run broke off. The unit notes when it has started, and this finds what has changed since.
- name: Find files that are newer than the running service
  ansible.builtin.command:
    argv: [find, "{{ haproxy_agent_folder }}", /etc/systemd/system/clusterctl-haproxy-agent.service,
           -type, f, -cnewer, /run/clusterctl-haproxy-agent/started]
  register: haproxy_agent_outdated
  changed_when: false
  failed_when: false
  check_mode: false
