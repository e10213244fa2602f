---
ucarp_packages: [ucarp, iproute2]
ucarp_edition_variable: vip_provider
ucarp_editions:
  keepalived: {packages: [keepalived, iproute2], version_package: []}
