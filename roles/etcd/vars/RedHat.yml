---
etcd_packages: [etcd, openssl]
etcd_version_package: [etcd]
etcd_editions:
  archive: {packages: [openssl], version_package: []}
