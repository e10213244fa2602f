---
ucarp_packages: [ucarp, iproute]
ucarp_edition_variable: vip_provider
ucarp_editions:
  keepalived: {packages: [keepalived, iproute], version_package: []}
