---
registry_vip_packages: [keepalived, curl, iproute2]
