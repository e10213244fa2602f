---
haproxy_agent_folder: /usr/local/lib/clusterctl-haproxy-agent
# The node stands aside while this file exists, also across a reboot.
haproxy_agent_aside: "/var/lib/clusterctl-haproxy-agent.aside"
haproxy_agent_files:
  - {path: "{{ haproxy_agent_folder }}/agent", content: "{{ lookup('ansible.builtin.template', 'agent.j2') }}"}
  - {path: /etc/systemd/system/clusterctl-haproxy-agent.service, content: "{{ lookup('ansible.builtin.template', 'clusterctl-haproxy-agent.service.j2') }}"}
