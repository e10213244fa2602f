---
# The door compare runs this task in check mode.
- name: Write the files and run the service
  clusterctl_service:
    unit: clusterctl-haproxy-agent.service
    directory: "{{ haproxy_agent_folder }}"
    files: "{{ haproxy_agent_files }}"
  register: haproxy_agent_written
