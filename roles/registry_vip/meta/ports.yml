---
# The ports that the role needs between the nodes (docs/dev/run-contract.md, "Ports between nodes").
- {protocol: 112}  # VRRP
