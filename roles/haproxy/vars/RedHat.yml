---
haproxy_packages: [haproxy]
