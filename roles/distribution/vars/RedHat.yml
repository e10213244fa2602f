---
# The RHEL family has no such package, and the door check says so.
distribution_packages: []
