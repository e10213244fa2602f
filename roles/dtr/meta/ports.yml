---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
# The replicas talk to each other over an overlay network.
- {port: 443, protocol: tcp, variable: dtr_https_port, published: true}
- {port: 80, protocol: tcp, variable: dtr_http_port, published: true}
