---
argument_specs:
  main:
    short_description: The role ucarp keeps the virtual IP address on one healthy manager
    options: &options
      service_vip:
        type: str
        required: true
        description: C(service_vip) is the cluster's virtual IP address, which must be an unused IPv4 address in the managers' subnet (C(control_subnet)).
      vip_provider:
        type: str
        default: ucarp
        description: >-
          C(vip_provider) selects what provides the cluster's virtual IP address: C(ucarp) or C(keepalived) on the managers, or C(external) for a load balancer
          of your own.
      control_interface:
        type: str
        description: >-
          C(control_interface) is the network interface that gets the virtual IP address, by default the interface that has the node's SSH address
          (C(ansible_host)).
      control_subnet:
        type: str
        description: >-
          C(control_subnet) is the subnet that must contain the virtual IP address, for example 10.0.0.0/24. C(control_subnet) defaults to the subnet of the
          network interface in C(control_interface).
      ucarp_vhid:
        type: int
        default: 0
        description: >-
          C(ucarp_vhid) is the CARP group id or VRRP router id of the virtual IP address, from 1 to 255, which must be unique on the network segment. If
          C(ucarp_vhid) is 0, clusterctl derives the CARP or VRRP id from the cluster's name.
      ucarp_secret:
        type: str
        default: ""
        no_log: true
        description: >-
          C(ucarp_secret) is a secret of at most 19 characters that the managers share to authenticate their announcements of the virtual IP address. If
          C(ucarp_secret) is empty, the managers use a random secret, which the controller keeps in C(pki/ucarp/secret).
      ucarp_program:
        type: path
        default: /usr/sbin/ucarp
        description: C(ucarp_program) is the path on each manager of ucarp, the program that moves the virtual IP address between the managers.
      ucarp_keepalived_program:
        type: path
        default: /usr/sbin/keepalived
        description: C(ucarp_keepalived_program) is the path on each manager of keepalived, which can provide the virtual IP address instead of ucarp.
      ucarp_advbase:
        type: int
        default: 1
        description: The manager that holds the virtual IP address announces this to the other managers every C(ucarp_advbase) seconds.
      ucarp_advskew:
        type: int
        default: 0
        description: >-
          C(ucarp_advskew) is a manager's priority for holding the virtual IP address, from 0 to 239, where a lower number wins. Between managers of equal
          priority, the virtual IP address stays with the manager that already holds it.
      ucarp_deadratio:
        type: int
        default: 3
        description: >-
          C(ucarp_deadratio) sets how many heartbeats the holder of the virtual IP address may miss before another manager takes the address over. keepalived
          before version 2.2.3 ignores C(ucarp_deadratio) and uses 3.
      ucarp_interval:
        type: int
        default: 2
        description: Every C(ucarp_interval) seconds, a watchdog service removes the virtual IP address from any manager that should not hold it.
      ucarp_check_command:
        type: list
        elements: str
        default: []
        description: >-
          C(ucarp_check_command) is your own health check for managers, written as a list of a program and its arguments. A manager may hold the virtual IP
          address only while C(ucarp_check_command) exits with 0. Without C(ucarp_check_command), a manager may hold the virtual IP address only while Docker,
          the swarm, etcd and UCP are healthy on it, where installed.
      ucarp_check_interval:
        type: int
        default: 3
        description: C(ucarp_check_interval) is the number of seconds between two health checks that decide whether a manager may hold the virtual IP address.
      ucarp_check_timeout:
        type: int
        default: 5
        description: C(ucarp_check_timeout) sets how many seconds one run of the health check for the virtual IP address may take.
      ucarp_check_failures:
        type: int
        default: 2
        description: >-
          C(ucarp_check_failures) sets how many health checks in a row must fail before a manager gives up the virtual IP address. A manager may hold the
          virtual IP address again after C(ucarp_check_failures) health checks in a row have passed.
      ucarp_verify_wait:
        type: int
        default: 20
        description: C(ucarp_verify_wait) sets how many seconds the verification of a node waits until one manager holds the virtual IP address.
      ucarp_handover_wait:
        type: int
        default: 30
        description: >-
          After a manager has given up the virtual IP address, clusterctl waits up to C(ucarp_handover_wait) seconds for another manager to take the address.
      ucarp_listen:
        type: float
        default: 1.5
        description: >-
          C(ucarp_listen) sets how many seconds C(node check) listens on the network for other machines that use the virtual IP address. When C(node verify)
          tests whether the virtual IP address answers, its timeout is C(ucarp_listen) seconds divided by three.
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
