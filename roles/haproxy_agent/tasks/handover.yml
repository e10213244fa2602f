---
- name: Step aside, or take part again
  clusterctl_unit:
    absent: "{{ [haproxy_agent_aside] if clusterctl_in_service | default(true) else [] }}"
    files: "{{ [] if clusterctl_in_service | default(true) else [{'path': haproxy_agent_aside, 'content': ''}] }}"

- name: Wait until the load balancers have followed
  haproxy_agent_wait:
    name: "{{ inventory_hostname }}"
    in_service: "{{ clusterctl_in_service | default(true) }}"
    balancers: "{{ clusterctl_carriers.haproxy | map(attribute='addr') | list }}"
    port: "{{ haproxy_stats_port | default(8404) }}"
    wait: "{{ haproxy_agent_wait }}"
