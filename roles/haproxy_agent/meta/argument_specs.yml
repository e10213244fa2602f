---
argument_specs:
  main:
    short_description: The role haproxy_agent tells haproxy whether a node accepts requests
    options: &options
      haproxy_agent_port:
        type: int
        default: 8405
        description: C(haproxy_agent_port) is the port on which haproxy asks each node whether the node accepts requests.
      haproxy_agent_wait:
        type: int
        default: 15
        description: Before a job works on a node, it waits up to C(haproxy_agent_wait) seconds for haproxy's open connections to that node to end.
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
