---
argument_specs:
  main:
    short_description: Let this node take part in holding the cluster's virtual address
    options: &options
      service_vip:
        type: str
        required: true
        description: The virtual address (IPv4), inside the control subnet and nobody's address.
      vip_provider:
        type: str
        default: ucarp
        description: What holds the virtual address. This role is used with C(ucarp); C(external) means a load balancer of your own.
      control_interface:
        type: str
        description: Interface of the virtual address. Not set means the one that carries ansible_host.
      control_subnet:
        type: str
        description: Subnet in which the virtual address must lie, for example 10.0.0.0/24. Not set means that of the interface.
      ucarp_vhid:
        type: int
        default: 0
        description: Group id, 1 to 255, unique on the network segment. 0 derives it from the cluster's name.
      ucarp_secret:
        type: str
        default: ""
        no_log: true
        description: Secret of the group, at most 19 characters. Empty takes a random one that is kept in clusterctl_pki_dir.
      ucarp_program:
        type: path
        default: /usr/sbin/ucarp
        description: The program.
      ucarp_advbase:
        type: int
        default: 1
        description: Seconds between two announcements of the holder.
      ucarp_advskew:
        type: int
        default: 0
        description: Priority, 0 to 239, lower is preferred. With equal numbers a holder stays the holder.
      ucarp_deadratio:
        type: int
        default: 3
        description: How many announcements may be missing before another node takes the address.
      ucarp_interval:
        type: int
        default: 2
        description: Seconds between two looks of the watchdog at the address.
      ucarp_check_command:
        type: list
        elements: str
        default: []
        description: Program and arguments that end with 0 while this node may hold the address. Empty asks the services of this node among docker, swarm, etcd and ucp.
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
        description: Results in a row before the watchdog hands the address over, or lets the node have it again.
      ucarp_verify_wait:
        type: int
        default: 20
        description: Seconds that the verify door waits until the address has its place.
      ucarp_handover_wait:
        type: int
        default: 30
        description: Seconds that another node may take to hold the address after this one stepped aside.
      ucarp_listen:
        type: float
        default: 1.5
        description: Seconds that check listens on the network. Verify needs only answers to its own questions and takes a third of that.
  upgrade:
    short_description: Like main, after other packages were installed
    options: *options
  check:
    short_description: Look for what would be in the way of the virtual address
    options: *options
  # verify and cleanup require nothing: they also meet nodes whose address was taken away from the settings.
  verify:
    short_description: Report this node's part as the fact clusterctl_service_ucarp
    options: {}
  handover:
    short_description: Give the virtual address to another node and stand aside, or take part again
    options: *options
  cleanup:
    short_description: Give the virtual address away and remove what the level promises
    options: {}
  forget:
    short_description: Nothing to do, a lost node is in no list
    options: {}
  compare:
    short_description: "Read-only: name what main would change"
    options: *options
  found:
    short_description: Start on all managers of a new cluster at once
    options: *options
