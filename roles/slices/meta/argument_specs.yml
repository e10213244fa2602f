---
argument_specs:
  main:
    short_description: Keep room for the infrastructure beside the containers of users
    options: &options
      slices_enabled:
        type: bool
        default: false
        description: >-
          Whether the cluster's own services and your containers run in separate systemd slices. Changing this variable restarts the affected services, and with Docker also the
          containers.
      slices_cpu_weight:
        type: int
        default: 1000
        description: systemd CPU weight of the cluster's own services, such as Docker and etcd. All containers together have a CPU weight of 100.
      slices_protected_memory:
        type: str
        default: 10%
        description: >-
          Memory that the kernel protects for the cluster's own services when memory runs short, as a percentage or a size such as C(1G). Memory protection
          needs cgroup v2.
      slices_workload_memory:
        type: str
        default: 75%
        description: The most memory that all containers together may use, as a percentage or a size.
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
