---
argument_specs:
  main:
    short_description: Let this node hold the cluster's virtual address
    options: &options
      service_vip:
        type: str
        required: true
        description: The virtual address (IPv4), an unused address in the control subnet.
      vip_provider:
        type: str
        default: ucarp
        description: What holds the virtual address. This role runs C(ucarp) or C(keepalived); C(external) means a load balancer of your own.
      control_interface:
        type: str
        description: Interface for the virtual address. Unset means the one that has ansible_host.
      control_subnet:
        type: str
        description: Subnet that must contain the virtual address, for example 10.0.0.0/24. Unset means the interface's subnet.
      ucarp_vhid:
        type: int
        default: 0
        description: Group id (keepalived's router id), 1 to 255, unique on the network segment. 0 derives it from the cluster's name.
      ucarp_secret:
        type: str
        default: ""
        no_log: true
        description: Secret of the group, at most 19 characters. Empty means a random one, kept in clusterctl_pki_dir.
      ucarp_program:
        type: path
        default: /usr/sbin/ucarp
        description: Path of ucarp.
      ucarp_keepalived_program:
        type: path
        default: /usr/sbin/keepalived
        description: Path of keepalived.
      ucarp_advbase:
        type: int
        default: 1
        description: Seconds between announcements by the address holder.
      ucarp_advskew:
        type: int
        default: 0
        description: Priority, 0 to 239; lower is preferred. In a tie, the holder keeps the address.
      ucarp_deadratio:
        type: int
        default: 3
        description: How many announcements may be missed before another node takes the address. keepalived before 2.2.3 always takes 3.
      ucarp_interval:
        type: int
        default: 2
        description: Seconds between the watchdog's checks of the address.
      ucarp_check_command:
        type: list
        elements: str
        default: []
        description: Command (program and arguments) that exits with 0 while this node may hold the address. Empty checks whichever of docker, swarm, etcd and ucp the node runs.
      ucarp_check_interval:
        type: int
        default: 3
        description: Seconds between two checks of the services behind the address.
      ucarp_check_timeout:
        type: int
        default: 5
        description: Seconds that one check may take.
      ucarp_check_failures:
        type: int
        default: 2
        description: Consecutive failed checks before the watchdog hands the address over, or passed ones before the node may hold it again.
      ucarp_verify_wait:
        type: int
        default: 20
        description: Seconds that verification waits for the address to settle on a node.
      ucarp_handover_wait:
        type: int
        default: 30
        description: Seconds to wait for another node to take over the address after this one gives it up.
      ucarp_listen:
        type: float
        default: 1.5
        description: Seconds that the check listens on the network. Verification only needs replies to its own probes and uses a third of that.
  upgrade:
    short_description: Like main, after other packages were installed
    options: *options
  check:
    short_description: Find problems that would block the virtual address
    options: *options
  # verify and cleanup require nothing: they also run on nodes whose address was removed from the settings.
  verify:
    short_description: Report this node's state as the fact clusterctl_service_ucarp
    options: {}
  handover:
    short_description: Hand the virtual address to another node, or become eligible for it again
    options: *options
  cleanup:
    short_description: Give up the virtual address and clean up to the chosen level
    options: {}
  forget:
    short_description: Does nothing; ucarp keeps no node list
    options: {}
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  found:
    short_description: Start on all managers of a new cluster at once
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  adopt:
    short_description: Take over the secret of a group that another controller has made
    options: {}
