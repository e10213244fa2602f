---
# Every variable is described in meta/argument_specs.yml.
haproxy_on: ""
haproxy_manager_port: 3377
haproxy_ucp_port: 8443
haproxy_registry_port: 5443
haproxy_ports: {}
haproxy_stats_port: 8404
haproxy_idle_timeout: 3600
