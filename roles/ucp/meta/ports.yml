---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
# The ports 6444, 9099 and 12378 are missing here, because a node uses only its own.
- {port: 443, protocol: tcp, variable: ucp_controller_port, to: manager, published: true}
- {port: 2376, protocol: tcp, variable: ucp_swarm_port, to: manager, published: true}
- {port: 12376, protocol: tcp, published: true}
- {port: [12379, 12380, 12381, 12382, 12383, 12384, 12385, 12386], protocol: tcp, to: manager, from: manager, published: true}
- {port: 12387, protocol: tcp, to: manager, from: manager, published: true, since: "2.1"}
- {port: [6443, 12388], protocol: tcp, to: manager, published: true, since: "3.0"}
- {port: [179, 10250], protocol: tcp, published: true, since: "3.0"}
- {port: [9055, 12389, 12390, 12391, 12392], protocol: tcp, to: manager, from: manager, published: true, since: "3.8"}
- {protocol: 4}  # Calico carries the traffic of pods as IP in IP.
