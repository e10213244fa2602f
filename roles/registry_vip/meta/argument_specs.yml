---
argument_specs:
  main:
    short_description: The role registry_vip keeps the registry's virtual IP address on a healthy replica
    options: &options
      registry_vip:
        type: str
        default: ""
        description: >-
          C(registry_vip) is the registry's virtual IP address, which one healthy replica of the registry holds at a time. C(registry_vip) must be an unused
          IPv4 address on the network of the registry's replicas. If you use C(registry_vip), set C(registry_address) to that virtual IP address or to a DNS
          name for it.
      registry_vip_router_id:
        type: int
        default: 0
        description: >-
          C(registry_vip_router_id) is the VRRP router id of the registry's virtual IP address, from 1 to 255, which must be unique on the network. If
          C(registry_vip_router_id) is 0, the VRRP router id is the last octet of the address in C(registry_vip).
      registry_vip_wait:
        type: int
        default: 20
        description: >-
          C(registry_vip_wait) sets how many seconds clusterctl waits for the registry's virtual IP address to move to another replica. C(node verify) also
          waits up to C(registry_vip_wait) seconds for the registry's virtual IP address to answer.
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
