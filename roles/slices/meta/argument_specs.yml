---
argument_specs:
  main:
    short_description: Protects the services' CPU and memory from your containers
    options: &options
      slices_enabled:
        type: bool
        default: false
        description: Run the services in a systemd slice (a cgroup) apart from your containers. A change restarts both.
      slices_cpu_weight:
        type: int
        default: 1000
        description: The services' CPU weight, against 100 for all your containers together.
      slices_protected_memory:
        type: str
        default: 10%
        description: Memory that the services keep when it runs short, as a percentage or a size such as C(1G); only with cgroup v2.
      slices_datacenter_memory:
        type: str
        default: 15%
        description: The same for the containers of UCP and DTR.
      slices_workload_memory:
        type: str
        default: 75%
        description: The limit for all your containers on a node together, as a percentage or a size.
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
