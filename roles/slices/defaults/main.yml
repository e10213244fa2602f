---
# Every variable is described in meta/argument_specs.yml.
slices_enabled: false
slices_cpu_weight: 1000
slices_protected_memory: 10%
slices_datacenter_memory: 15%
slices_workload_memory: 75%
