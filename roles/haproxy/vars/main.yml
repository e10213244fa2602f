---
haproxy_etc: /etc/clusterctl-haproxy
haproxy_any: "{{ '::' if ':' in clusterctl_node.address else '0.0.0.0' }}"
haproxy_files:
  - path: "{{ haproxy_etc }}/haproxy.cfg"
    content: "{{ lookup('ansible.builtin.template', 'haproxy.cfg.j2') }}"
    mode: "0600"
    validate: [/usr/sbin/haproxy, -c, -q, -f]
  - {path: /etc/systemd/system/clusterctl-haproxy.service, content: "{{ lookup('ansible.builtin.template', 'clusterctl-haproxy.service.j2') }}"}

# Every node has the agent. A row without nodes gets no listener.
haproxy_nodes: "{{ clusterctl_carriers.haproxy_agent }}"
haproxy_managers: "{{ haproxy_nodes | selectattr('role', 'eq', 'manager') | list }}"
haproxy_listeners:
  - name: managers
    port: "{{ haproxy_manager_port }}"
    variable: haproxy_manager_port
    nodes: "{{ haproxy_managers }}"
    to: "{{ swarm_port | default(2377) }}"
  - name: ucp
    port: "{{ haproxy_ucp_port }}"
    variable: haproxy_ucp_port
    nodes: "{{ clusterctl_carriers.ucp | selectattr('role', 'eq', 'manager') | list }}"
    to: "{{ ucp_controller_port | default(443) }}"
    page: /_ping
  - name: dtr
    port: "{{ haproxy_registry_port }}"
    variable: haproxy_registry_port
    nodes: "{{ clusterctl_carriers.dtr }}"
    to: "{{ dtr_https_port | default(443) }}"
    page: /_ping
  - name: registry
    port: "{{ haproxy_registry_port }}"
    variable: haproxy_registry_port
    nodes: "{{ clusterctl_carriers.distribution }}"
    to: "{{ distribution_port | default(5000) }}"
    page: /
    # A registry that an earlier release has set up gets this check only from an update that the operator starts.
    reads_storage: "{{ 'listen registry' not in haproxy_in_use.sections | default([]) or 'backend registry-storage' in haproxy_in_use.sections }}"

# The replicas share their storage, so all have what the first one has pushed.
haproxy_registry_layer: "{{ clusterctl_carriers.distribution[0].name | clusterctl_trial_layer }}"
# Each engine has the same login.
haproxy_registry_login: >-
  {{ registry_username | default('clusterctl', true) }}:{{ registry_password | default('', true)
  or (clusterctl_pki_dir ~ '/registry/password') | clusterctl_stored_secret }}

# These are the ports that haproxy listens on, each with the variable that moves it.
haproxy_used_listeners: "{{ haproxy_listeners | selectattr('nodes') | list }}"
haproxy_wanted_ports: >-
  {{ dict(haproxy_used_listeners | map(attribute='port') | map('string') | zip(haproxy_used_listeners | map(attribute='variable')))
  | combine(dict(haproxy_ports | map('string') | product(['haproxy_ports'])), {haproxy_stats_port | string: 'haproxy_stats_port'}) }}
