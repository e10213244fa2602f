---
argument_specs:
  main:
    short_description: Balances traffic to the managers, the registry and published ports
    options: &options
      haproxy_on:
        type: str
        default: ""
        description: >-
          Where haproxy runs: C(managers), or C(load-balancer) for the nodes with that capability; by default nowhere.
      haproxy_manager_port:
        type: int
        default: 3377
        description: Forwarded to C(swarm_port) on the managers. It can be 2377 only if no manager runs haproxy, because the swarm has that port there.
      haproxy_ucp_port:
        type: int
        default: 8443
        description: Forwarded to UCP on the managers, if they run it.
      haproxy_registry_port:
        type: int
        default: 5443
        description: Forwarded to the registry's replicas, if there are any.
      haproxy_ports:
        type: dict
        default: {}
        description: >-
          Ports to forward to your workloads: C({"80": 30080}) balances port 80 across the published port 30080 of all nodes.
      haproxy_stats_port:
        type: int
        default: 8404
        description: The port for statistics, which only the nodes may read.
      haproxy_idle_timeout:
        type: int
        default: 3600
        description: Seconds after which an idle connection is closed.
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
