---
dependencies: []
galaxy_info:
  author: clusterctl
  description: Spread the managers', the registry's and published ports over the nodes
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - {name: Debian, versions: [bookworm]}
    - {name: Ubuntu, versions: [jammy]}
    - {name: EL, versions: ["9"]}
