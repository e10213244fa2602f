---
argument_specs:
  main:
    short_description: Hold the registry's virtual address on a healthy replica
    options: &options
      registry_vip:
        type: str
        default: ""
        description: A free IPv4 address on the replicas' network, which one healthy replica holds. Put it, or a name for it, into C(registry_address).
      registry_vip_router_id:
        type: int
        default: 0
        description: The VRRP router id, from 1 to 255, which must be unique on the network. 0 takes the last number of the address.
      registry_vip_wait:
        type: int
        default: 20
        description: Seconds that verification waits for the address to answer, and a handover for another replica to take it.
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
