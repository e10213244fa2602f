---
argument_specs:
  main:
    short_description: The role haproxy balances traffic to the managers, the registry and published ports
    options: &options
      haproxy_on:
        type: str
        default: ""
        description: >-
          C(haproxy_on) selects the nodes that run haproxy, and is either C(managers) or C(load-balancer). With C(haproxy_on: load-balancer), haproxy runs on
          the nodes whose list of capabilities includes C(load-balancer). If C(haproxy_on) is empty, clusterctl installs no haproxy.
      haproxy_manager_port:
        type: int
        default: 3377
        description: >-
          C(haproxy_manager_port) is the port that haproxy forwards to the swarm's management port (C(swarm_port)) on the managers. You can set
          C(haproxy_manager_port) to 2377 only if no manager runs haproxy, because the swarm itself uses that port on managers.
      haproxy_ucp_port:
        type: int
        default: 8443
        description: C(haproxy_ucp_port) is the port that haproxy forwards to UCP on the managers, if the cluster runs UCP.
      haproxy_registry_port:
        type: int
        default: 5443
        description: C(haproxy_registry_port) is the port that haproxy forwards to the replicas of the registry, if the cluster has a registry.
      haproxy_ports:
        type: dict
        default: {}
        description: >-
          C(haproxy_ports) lists additional ports that haproxy forwards to the published ports of swarm services. With C({"80": 30080}) in C(haproxy_ports),
          haproxy listens on port 80 and balances the traffic across port 30080 of all nodes.
      haproxy_stats_port:
        type: int
        default: 8404
        description: C(haproxy_stats_port) is the port of haproxy's statistics, which only the cluster's nodes may read.
      haproxy_idle_timeout:
        type: int
        default: 3600
        description: haproxy closes a connection that has been idle for C(haproxy_idle_timeout) seconds.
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
