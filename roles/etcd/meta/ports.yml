---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {port: 2379, protocol: tcp, variable: etcd_client_port, address: etcd_address, to: manager, from: manager, vital: true}
- {port: 2380, protocol: tcp, variable: etcd_peer_port, address: etcd_address, to: manager, from: manager, vital: true}
