---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {port: 3377, protocol: tcp, variable: haproxy_manager_port}
- {port: 5443, protocol: tcp, variable: haproxy_registry_port}
- {port: 8443, protocol: tcp, variable: haproxy_ucp_port}
- {port: 8404, protocol: tcp, variable: haproxy_stats_port}
