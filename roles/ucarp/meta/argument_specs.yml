---
argument_specs:
  main:
    short_description: Let this node hold the cluster's virtual address
    options: &options
      service_vip:
        type: str
        required: true
        description: The cluster's virtual IP address, which must be an unused IPv4 address in the managers' subnet (C(control_subnet)).
      vip_provider:
        type: str
        default: ucarp
        description: >-
          What provides the cluster's virtual IP address: C(ucarp) or C(keepalived) on the managers, or C(external) for a load balancer of your own.
      control_interface:
        type: str
        description: >-
          Network interface that gets the virtual IP address. By default, the virtual IP address goes on the interface that has the node's SSH address
          (C(ansible_host)).
      control_subnet:
        type: str
        description: Subnet that must contain the virtual IP address, for example 10.0.0.0/24. The default is the subnet of C(control_interface).
      ucarp_vhid:
        type: int
        default: 0
        description: >-
          CARP group id or VRRP router id of the virtual IP address, from 1 to 255, which must be unique on the network segment. With 0, clusterctl derives the
          id from the cluster's name.
      ucarp_secret:
        type: str
        default: ""
        no_log: true
        description: >-
          Secret of at most 19 characters that the managers share to authenticate their announcements of the virtual IP address. Empty means a random secret,
          which the controller keeps in C(pki/ucarp/secret).
      ucarp_program:
        type: path
        default: /usr/sbin/ucarp
        description: Path of the program ucarp on the node.
      ucarp_keepalived_program:
        type: path
        default: /usr/sbin/keepalived
        description: Path of the program keepalived on the node.
      ucarp_advbase:
        type: int
        default: 1
        description: Seconds between two announcements by the manager that holds the virtual IP address.
      ucarp_advskew:
        type: int
        default: 0
        description: >-
          This manager's priority for holding the virtual IP address, from 0 to 239, where a lower number wins. Between managers of equal priority, the current
          holder keeps the virtual IP address.
      ucarp_deadratio:
        type: int
        default: 3
        description: >-
          How many announcements of the holder may be missed before another manager takes over the virtual IP address. keepalived before 2.2.3 ignores this
          variable and uses 3.
      ucarp_interval:
        type: int
        default: 2
        description: Seconds between two runs of the watchdog, which makes sure that only the elected manager has the virtual IP address.
      ucarp_check_command:
        type: list
        elements: str
        default: []
        description: >-
          Health check command, as a list of program and arguments, that must exit with 0 for this node to hold the virtual IP address. The default health check
          tests whichever of Docker, the swarm, etcd and UCP the node runs.
      ucarp_check_interval:
        type: int
        default: 3
        description: Seconds between two health checks that decide whether a manager may hold the virtual IP address.
      ucarp_check_timeout:
        type: int
        default: 5
        description: Seconds that one run of the health check for the virtual IP address may take.
      ucarp_check_failures:
        type: int
        default: 2
        description: >-
          How many health checks in a row must fail before a manager gives up the virtual IP address, and must pass before it may hold the address again.
      ucarp_verify_wait:
        type: int
        default: 20
        description: Seconds that verification waits until one manager holds the virtual IP address.
      ucarp_handover_wait:
        type: int
        default: 30
        description: Seconds to wait for another manager to take over the virtual IP address after this node has given it up.
      ucarp_listen:
        type: float
        default: 1.5
        description: >-
          Seconds that C(node check) listens on the network for other users of the virtual IP address. Verification waits only a third of this time for the
          virtual IP address to answer.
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
