---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {port: 8405, protocol: tcp, variable: haproxy_agent_port}
