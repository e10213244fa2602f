---
argument_specs:
  main:
    short_description: Make the node a member of the swarm
    options: &options
      scheduler_provider:
        type: str
        default: swarm-mode
        choices: [swarm-mode, ucp-swarm]
        description: What schedules containers. With C(ucp-swarm), UCP works on the swarm that this role makes.
      swarm_port:
        type: int
        default: 2377
        description: TCP port of the managers.
      swarm_gossip_port:
        type: int
        default: 7946
        description: Port the engines talk to each other on. Docker fixes it; it stands here to be checked.
      swarm_data_port:
        type: int
        default: 4789
        description: UDP port for the traffic between containers. Used when the swarm is made.
      swarm_data_address:
        type: str
        default: ""
        description: Address or interface for the traffic between containers. Empty means the control address.
      swarm_address_pools:
        type: list
        elements: str
        default: []
        description: Address pools for overlay networks. Used when the swarm is made. Empty means Docker's own.
      swarm_subnet_size:
        type: int
        default: 24
        description: >-
          Length of the prefix of each overlay network's subnet, at most 29. No pool in C(swarm_address_pools) may be smaller. Used when the swarm is made.
      swarm_wait:
        type: int
        default: 90
        description: Seconds to wait for each step of joining and leaving.
      swarm_verify_wait:
        type: int
        default: 30
        description: Seconds to wait for a member to be seen in good order.
      swarm_drain_wait:
        type: int
        default: 600
        description: Seconds a drain may take until nothing runs on the node and its replicas run elsewhere. A job's deadline wins.
  upgrade:
    short_description: Like main, allowed to restart
    options: *options
  check:
    short_description: "Read-only: what speaks against the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  availability:
    short_description: "Through a manager: set the node's availability; a drain waits until it is empty"
    options: *options
  cleanup:
    short_description: Undo, as far as clusterctl_cleanup_level says
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  compare:
    short_description: "Read-only: name what main would change"
    options: *options
  found:
    short_description: Create a new swarm on all nodes at once
    options: *options
