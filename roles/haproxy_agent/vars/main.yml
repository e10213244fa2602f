---
haproxy_agent_folder: /usr/local/lib/clusterctl-haproxy-agent
# The node stands aside while this file exists, also across a reboot.
haproxy_agent_aside: "/var/lib/clusterctl-haproxy-agent.aside"
haproxy_agent_files:
  - {src: agent.j2, dest: "{{ haproxy_agent_folder }}/agent", mode: "0644"}
  - {src: clusterctl-haproxy-agent.service.j2, dest: /etc/systemd/system/clusterctl-haproxy-agent.service, mode: "0644"}

# These match the node's rows in the statistics, where the fifth field counts connections and the eighteenth is the state.
haproxy_agent_row: "(?m)^[^,]+,{{ inventory_hostname | regex_escape }},"
haproxy_agent_busy: "{{ haproxy_agent_row }}(?:(?:[^,]*,){2}[1-9]|(?:[^,]*,){15}UP)"
haproxy_agent_drained: "{{ haproxy_agent_row }}(?:[^,]*,){15}DRAIN"
