---
argument_specs:
  main:
    short_description: Make the node a member of the swarm
    options: &options
      scheduler_provider:
        type: str
        default: swarm-mode
        choices: [swarm-mode, ucp-swarm]
        description: The container scheduler. With C(ucp-swarm), UCP runs on the swarm that this role creates.
      swarm_port:
        type: int
        default: 2377
        description: TCP port of the managers.
      swarm_gossip_port:
        type: int
        default: 7946
        description: Port for traffic between engines. Docker cannot change it; the variable is only for checks.
      swarm_data_port:
        type: int
        default: 4789
        description: UDP port for the traffic between containers. Used when the swarm is created.
      swarm_data_address:
        type: str
        default: ""
        description: Address or interface for the traffic between containers. Empty means the control address.
      swarm_address_pools:
        type: list
        elements: str
        default: []
        description: >-
          Address pools for overlay networks. Used when the swarm is created. Empty means Docker's 10.0.0.0/8, or a smaller pool if a node has a route there.
      swarm_subnet_size:
        type: int
        default: 24
        description: >-
          Prefix length of each overlay network's subnet, at most 29. No pool in C(swarm_address_pools) may be smaller. Used when the swarm is created.
      swarm_wait:
        type: int
        default: 90
        description: Seconds to wait for each step of joining and leaving.
      swarm_verify_wait:
        type: int
        default: 30
        description: Seconds to wait for a member to be reported healthy.
      swarm_drain_wait:
        type: int
        default: 600
        description: Seconds that a drain or a rebalance waits for the next task to move. A job's deadline limits the whole drain instead.
      swarm_unlock_key:
        type: str
        default: ""
        no_log: true
        description: >-
          The key that C(docker swarm unlock-key -q) prints if autolock is on. With it, managers are unlocked after their engine has restarted.
          Without it, work that would restart one is refused.
  upgrade:
    short_description: Like main, but may restart services
    options: *options
  check:
    short_description: "Read-only: find problems on the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  witness:
    short_description: "Read-only: ask a manager once about all targets of a look"
    options: *options
  availability:
    short_description: "Through a manager: set the node's availability; a drain waits until it is empty"
    options: *options
  rebalance:
    short_description: "Through a manager: spread the replicas of services evenly"
    options: *options
  labels:
    short_description: "Through a manager: set the node's labels"
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  found:
    short_description: Create a new swarm on all nodes at once
    options: *options
  survey:
    short_description: "Read-only: predict which tasks the planned drains would stop"
    options: *options
  before_restart:
    short_description: "Read-only: report a manager that would come back locked"
    options: *options
  unlock:
    short_description: Unlock a manager after a restart of its engine
    options: *options
  backup:
    short_description: Copy the data of a running manager to the control host
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  before_adopt:
    short_description: "Read-only: fail unless the node is the member that is to be adopted"
    options: {}
  restore:
    short_description: Start a swarm of one manager from a backup
    options: *options
  redirect:
    short_description: Before a restore, lead a worker to the coming manager
    options: *options
  reconnect:
    short_description: After a restore, keep a worker that connects, and let any other leave
    options: *options
  assess:
    short_description: "Read-only: report the manager's data and whether it has a majority"
    options: *options
  recover:
    short_description: Make the manager the only one if it has no majority, and remove lost members
    options: *options
  detour:
    short_description: Send the node's connections for dead managers to the survivor, or end that
    options: *options
  await_nodes:
    short_description: "Read-only: wait until the other nodes have found the survivor"
    options: *options
  rotate:
    short_description: Take one step in the rotation of the join tokens, the CA or the unlock key
    options: *options
  before_shutdown:
    short_description: "Read-only: fail if the swarm would not come back from a shutdown as it is"
    options: *options
  stop_tasks:
    short_description: Stop all tasks where they run
    options: *options
  before_halt:
    short_description: Note the containers that belong to no service
    options: *options
  start_tasks:
    short_description: Give all nodes their availability at once, and start the noted containers
    options: *options
  needed_images:
    short_description: "Read-only: list the images of all services and their rollbacks"
    options: *options
