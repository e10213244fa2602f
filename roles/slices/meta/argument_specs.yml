---
argument_specs:
  main:
    short_description: The role slices protects Docker's and etcd's CPU and memory from your containers
    options: &options
      slices_enabled:
        type: bool
        default: false
        description: >-
          C(slices_enabled) decides whether system services such as Docker and etcd run in their own systemd slice (a cgroup), apart from your containers.
          Changing C(slices_enabled) restarts the cluster's own services, and Docker's restart also restarts the containers.
      slices_cpu_weight:
        type: int
        default: 1000
        description: >-
          C(slices_cpu_weight) is the systemd CPU weight of the cluster's own services, such as Docker and etcd, while all containers together have a weight of
          100.
      slices_protected_memory:
        type: str
        default: 10%
        description: >-
          C(slices_protected_memory) sets how much memory the kernel reserves for system services such as Docker and etcd when memory runs short. Write
          C(slices_protected_memory) as a percentage or as a size such as C(1G). C(slices_protected_memory) takes effect only on nodes with cgroup v2.
      slices_workload_memory:
        type: str
        default: 75%
        description: >-
          With C(slices_enabled), C(slices_workload_memory) limits the memory that all containers on a node may use together, as a percentage or a size.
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
