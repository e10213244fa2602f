---
argument_specs:
  main:
    short_description: Hold the registry's virtual address on a healthy replica
    options: &options
      registry_vip:
        type: str
        default: ""
        description: >-
          The registry's virtual IP address: an unused IPv4 address on the replicas' network, which one healthy replica holds. Set C(registry_address) to the
          registry's virtual IP address, or to a DNS name for it.
      registry_vip_router_id:
        type: int
        default: 0
        description: >-
          VRRP router id of the registry's virtual IP address, from 1 to 255, which must be unique on the network. With 0, the router id is the last number of
          C(registry_vip).
      registry_vip_wait:
        type: int
        default: 20
        description: Seconds to wait for the registry's virtual IP address to answer during verification, or to move to another replica.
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
