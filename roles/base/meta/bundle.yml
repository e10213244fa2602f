---
# The action clusterctl_doors may run these doors (docs/dev/run-contract.md, "Bundled doors").
doors: [check, packages, main, verify, compare, compare_packages, survey, begin_cleanup, describe, adopt]
