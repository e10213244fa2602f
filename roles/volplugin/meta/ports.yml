---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
# Only the manager itself uses the port of apiserver.
- {port: 2389, protocol: tcp, variable: volplugin_etcd_port, address: etcd_address, to: manager}
- {port: 2390, protocol: tcp, variable: volplugin_etcd_peer_port, address: etcd_address, to: manager, from: manager}
