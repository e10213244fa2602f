---
argument_specs:
  main:
    short_description: Spread the managers', the registry's and published ports over the nodes
    options: &options
      haproxy_on:
        type: str
        default: ""
        description: >-
          Where haproxy runs: C(managers), or C(load-balancer) for the nodes with that capability. If this is empty, clusterctl installs no haproxy.
      haproxy_manager_port:
        type: int
        default: 3377
        description: Port that haproxy forwards to C(swarm_port) on the managers. If haproxy does not run on a manager, you can use port 2377.
      haproxy_ucp_port:
        type: int
        default: 8443
        description: Port that haproxy forwards to UCP on the managers, if the cluster runs UCP.
      haproxy_registry_port:
        type: int
        default: 5443
        description: Port that haproxy forwards to the replicas of the registry, if the cluster has a registry.
      haproxy_ports:
        type: dict
        default: {}
        description: >-
          Additional ports for haproxy, each mapped to the published port of a swarm service to which haproxy forwards it on all nodes, for example C({"80":
          30080}).
      haproxy_stats_port:
        type: int
        default: 8404
        description: Port of haproxy's statistics, which only the cluster's nodes may read.
      haproxy_idle_timeout:
        type: int
        default: 3600
        description: Seconds after which haproxy closes an idle connection.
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
