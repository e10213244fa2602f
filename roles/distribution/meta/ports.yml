---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {port: 5000, protocol: tcp, variable: distribution_port}
