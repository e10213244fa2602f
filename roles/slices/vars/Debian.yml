---
# systemd brings all that it needs.
slices_packages: []
