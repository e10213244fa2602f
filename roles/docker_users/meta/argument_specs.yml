---
argument_specs:
  main:
    short_description: Lets accounts use Docker without sudo
    options: &options
      docker_users:
        type: raw
        default: []
        description: Existing accounts, as a list or separated by commas. They can become root on the node, and from a manager on all nodes.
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
