---
- name: Step aside, or take part again
  ansible.builtin.file:
    path: "{{ haproxy_agent_aside }}"
    state: "{{ 'absent' if clusterctl_in_service | default(true) else 'touch' }}"
    mode: "0644"
    access_time: preserve
    modification_time: preserve

# A load balancer that does not answer sends nothing, and a connection that outlasts the wait holds up no work.
- name: Wait until the load balancers have followed
  ansible.builtin.uri:
    url: http://{{ '[%s]' % item.addr if ':' in item.addr else item.addr }}:{{ haproxy_stats_port | default(8404) }}/;csv
    return_content: true
    use_proxy: false
    timeout: 2
  loop: "{{ clusterctl_carriers.haproxy }}"
  loop_control: {label: "{{ item.name }}"}
  register: haproxy_agent_stats
  until: haproxy_agent_stats.content | default('') is not search(haproxy_agent_drained if clusterctl_in_service | default(true) else haproxy_agent_busy)
  retries: "{{ [haproxy_agent_wait | int // clusterctl_carriers.haproxy | length, 2] | max }}"
  delay: 1
  failed_when: false
  ignore_errors: true
