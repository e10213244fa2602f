---
etcd_packages: [etcd-server, etcd-client, openssl]
etcd_version_package: [etcd-server, etcd-client]
etcd_editions:
  archive: {packages: [openssl], version_package: []}
