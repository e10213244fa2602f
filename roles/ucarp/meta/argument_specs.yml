---
argument_specs:
  main:
    short_description: Keeps the virtual IP address (VIP) on one healthy manager
    options: &options
      service_vip:
        type: str
        required: true
        description: The VIP, an unused IPv4 address in the managers' subnet (C(control_subnet)).
      vip_provider:
        type: str
        default: ucarp
        description: C(ucarp) or C(keepalived) on the managers, C(external) for your own load balancer, or C(none).
      control_interface:
        type: str
        description: The interface that gets the VIP; by default the one with the SSH address (C(ansible_host)).
      control_subnet:
        type: str
        description: The subnet that must contain the VIP, such as 10.0.0.0/24; by default that of C(control_interface).
      ucarp_vhid:
        type: int
        default: 0
        description: The CARP group id or VRRP router id, from 1 to 255 and unique on the segment; 0 derives it from the cluster's name.
      ucarp_secret:
        type: str
        default: ""
        no_log: true
        description: Up to 19 characters that authenticate the managers' announcements; by default random, and kept in the controller's C(pki/ucarp/secret).
      ucarp_program:
        type: path
        default: /usr/sbin/ucarp
        description: The path of ucarp on the managers.
      ucarp_keepalived_program:
        type: path
        default: /usr/sbin/keepalived
        description: The path of keepalived on the managers.
      ucarp_advbase:
        type: int
        default: 1
        description: Seconds between the holder's announcements.
      ucarp_advskew:
        type: int
        default: 0
        description: A manager's priority, from 0 to 239. The lower number wins, and among equals the holder keeps the VIP.
      ucarp_deadratio:
        type: int
        default: 3
        description: Announcements that the holder may miss before another manager takes over; always 3 with keepalived before 2.2.3.
      ucarp_interval:
        type: int
        default: 2
        description: Seconds between the rounds in which the watchdog removes the VIP from a manager that should not hold it.
      ucarp_check_command:
        type: list
        elements: str
        default: []
        description: >-
          A program and its arguments, to replace the watchdog's test of Docker, the swarm, etcd and UCP. Unless it exits with 0, the manager gives way to any
          healthy one.
      ucarp_check_interval:
        type: int
        default: 3
        description: Seconds between the watchdog's tests.
      ucarp_check_timeout:
        type: int
        default: 5
        description: Seconds that one test may take.
      ucarp_check_failures:
        type: int
        default: 2
        description: Tests in a row that must fail before a manager gives way, or pass before it counts as healthy again.
      ucarp_verify_wait:
        type: int
        default: 20
        description: Seconds that verify waits for one manager to hold the VIP.
      ucarp_handover_wait:
        type: int
        default: 30
        description: Seconds to wait for another manager to take the VIP.
      ucarp_connections_wait: &connections_wait
        type: int
        default: 30
        description: Seconds, from 0 to 600, that open connections get to end on the former holder when a job moves the VIP.
      ucarp_ports_wait: &ports_wait
        type: int
        default: 120
        description: Seconds that a job waits for a program that has started again to answer its port at the VIP.
      ucarp_listen:
        type: float
        default: 1.5
        description: Seconds that C(node check) listens for other machines that use the VIP. Verify waits a third of this for an answer.
  upgrade:
    short_description: Like main, after other packages were installed
    options: *options
  check:
    short_description: Find problems that would block the VIP
    options: *options
  # verify and cleanup require nothing: they also run on nodes whose address was removed from the settings.
  verify:
    short_description: Report this node's state as the fact clusterctl_service_ucarp
    options: {}
  handover:
    short_description: Hand the VIP to another node, or become eligible for it again
    options: *options
  # These two also run for workers, which need not know the VIP.
  note_ports:
    short_description: Note the ports that answer at the VIP, and take it from a manager that is about to be drained
    options: &waits
      ucarp_connections_wait: *connections_wait
      ucarp_ports_wait: *ports_wait
  follow_ports:
    short_description: Move the VIP to a manager that answers those ports, and report the ports that none answers
    options: *waits
  cleanup:
    short_description: Give up the VIP and clean up to the chosen level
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
