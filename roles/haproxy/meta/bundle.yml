---
# The action clusterctl_doors may run these doors (docs/dev/run-contract.md, "Bundled doors").
doors: [check, main, verify, compare]
