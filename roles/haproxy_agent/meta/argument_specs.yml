---
argument_specs:
  main:
    short_description: Tells haproxy whether a node accepts requests
    options: &options
      haproxy_agent_port:
        type: int
        default: 8405
        description: The port on which haproxy asks each node.
      haproxy_agent_wait:
        type: int
        default: 15
        description: Seconds that a job waits for haproxy's connections to a node to end before it works there.
  upgrade:
    short_description: Like main
    options: *options
  check:
    short_description: "Read-only: find problems in the variables and on the node"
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
  handover:
    short_description: Step aside, or take part again
    options: *options
