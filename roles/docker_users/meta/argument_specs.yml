---
argument_specs:
  main:
    short_description: The role docker_users lets accounts use Docker without sudo
    options: &options
      docker_users:
        type: raw
        default: []
        description: >-
          C(docker_users) names existing accounts that may use Docker without sudo, as a list or separated by commas. An account that may use Docker on a node
          can become root there, and on all nodes if that node is a manager.
  upgrade:
    short_description: Like main
    options: *options
  check:
    short_description: "Read-only: find names that cannot be accounts"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  forget:
    short_description: Does nothing; the service has no members
    options: *options
