---
argument_specs:
  main:
    short_description: Tell the load balancers whether this node takes requests
    options: &options
      haproxy_agent_port:
        type: int
        default: 8405
        description: Port on which the load balancers ask each node whether it accepts requests.
      haproxy_agent_wait:
        type: int
        default: 15
        description: Seconds that a job waits for a node's open connections from the load balancers to end before it works on that node.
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
