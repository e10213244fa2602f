---
argument_specs:
  main:
    short_description: Spread the managers', the registry's and published ports over the nodes
    options: &options
      haproxy_on:
        type: str
        default: ""
        description: >-
          Where haproxy runs: on the C(managers), or on the nodes with the capability C(load-balancer). Without it there is none.
      haproxy_manager_port:
        type: int
        default: 3377
        description: Port that leads to C(swarm_port) of the managers. On a node that is no manager it may be 2377.
      haproxy_ucp_port:
        type: int
        default: 8443
        description: Port that leads to UCP's controllers, if the cluster has them.
      haproxy_registry_port:
        type: int
        default: 5443
        description: Port that leads to the replicas of the registry, if the cluster has one.
      haproxy_ports:
        type: dict
        default: {}
        description: >-
          Further ports, each with the published port of a service that it leads to on all nodes, for example C({"80": 30080}).
      haproxy_stats_port:
        type: int
        default: 8404
        description: Port of the statistics, which only the nodes may read.
      haproxy_idle_timeout:
        type: int
        default: 3600
        description: Seconds after which a silent connection is closed.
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
