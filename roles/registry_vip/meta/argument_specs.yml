---
argument_specs:
  main:
    short_description: Keeps the registry's virtual IP address on a healthy replica
    options: &options
      registry_vip:
        type: str
        default: ""
        description: An unused IPv4 address on the replicas' network. Set C(registry_address) to it, or to a DNS name for it.
      registry_vip_router_id:
        type: int
        default: 0
        description: The VRRP router id, from 1 to 255 and unique on the network; 0 for the address's last octet.
      registry_vip_wait:
        type: int
        default: 20
        description: Seconds to wait for the address to move to another replica, or to answer verify.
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
  handover:
    short_description: Step aside, or take part again
    options: *options
