---
argument_specs:
  main:
    short_description: The role swarm makes each node a member of the swarm
    options: &options
      scheduler_provider:
        type: str
        default: swarm-mode
        choices: [swarm-mode, ucp-swarm]
        description: C(scheduler_provider) decides whether the cluster is a plain swarm (C(swarm-mode)), or a swarm with UCP on top (C(ucp-swarm)).
      swarm_port:
        type: int
        default: 2377
        description: C(swarm_port) is the TCP port on which the swarm's managers listen for other nodes.
      swarm_gossip_port:
        type: int
        default: 7946
        description: >-
          Docker cannot change the port for the gossip traffic between its engines, so C(swarm_gossip_port) only tells clusterctl which port to check.
      swarm_data_port:
        type: int
        default: 4789
        description: >-
          C(swarm_data_port) is the UDP port for the overlay traffic between containers. C(swarm_data_port) takes effect only when the swarm is created.
      swarm_data_address:
        type: str
        default: ""
        description: >-
          C(swarm_data_address) is a node's address or interface for the overlay traffic between containers, by default the address that the node uses for the
          swarm's management traffic.
      swarm_address_pools:
        type: list
        elements: str
        default: []
        description: >-
          C(swarm_address_pools) lists the address pools for overlay networks, and takes effect only when the swarm is created. If C(swarm_address_pools) is
          empty, overlay networks use Docker's default pool, 10.0.0.0/8. If a node already has a route into 10.0.0.0/8, clusterctl chooses a smaller default
          pool for overlay networks.
      swarm_subnet_size:
        type: int
        default: 24
        description: >-
          C(swarm_subnet_size) is the prefix length of each overlay network's subnet, at most 29. C(swarm_subnet_size) takes effect only when the swarm is
          created. Each pool in C(swarm_address_pools) must be at least as large as one overlay subnet.
      swarm_wait:
        type: int
        default: 90
        description: C(swarm_wait) sets how many seconds clusterctl waits for each step when a node joins or leaves the swarm.
      swarm_verify_wait:
        type: int
        default: 30
        description: C(swarm_verify_wait) sets how many seconds the verification of a node waits for the swarm to report a node as healthy.
      swarm_drain_wait:
        type: int
        default: 600
        description: >-
          C(swarm_drain_wait) sets how many seconds a drain or a rebalance waits for each task to move to another node. The option C(--deadline) sets one time
          limit for a whole drain, instead of the limit for each task in C(swarm_drain_wait).
      swarm_unlock_key:
        type: str
        default: ""
        no_log: true
        description: >-
          C(swarm_unlock_key) is the unlock key of a swarm with autolock, as C(docker swarm unlock-key -q) prints it. In a swarm with autolock, clusterctl
          unlocks a manager with C(swarm_unlock_key) after Docker restarts, and without the key refuses jobs that would restart Docker on a manager.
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
