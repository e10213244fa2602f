---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {port: 2377, protocol: tcp, variable: swarm_port, to: manager, vital: true}
- {port: 7946, protocol: tcp}
- {port: 7946, protocol: udp}
- {port: 4789, protocol: udp, variable: swarm_data_port, address: swarm_data_address}
- {protocol: 50}  # ESP carries encrypted overlay networks.
