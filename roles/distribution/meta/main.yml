---
dependencies: []
galaxy_info:
  author: clusterctl
  description: Run an open registry with TLS and passwords
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - {name: Debian, versions: [bookworm]}
    - {name: Ubuntu, versions: [jammy]}
