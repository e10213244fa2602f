---
dependencies: []
galaxy_info:
  author: clusterctl
  description: Let accounts use Docker without sudo
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - {name: Debian, versions: [bookworm]}
    - {name: Ubuntu, versions: [jammy]}
    - {name: EL, versions: ["8", "9"]}
