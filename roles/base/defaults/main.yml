---
# Every variable is described in meta/argument_specs.yml.
base_set_host_name: true
base_manage_hosts: true
base_endpoint_alias: clusterctl-endpoint
base_extra_packages: []
base_block_unattended_upgrades: true
base_package_lists_max_age: 3600
base_watch_updates: true
base_refresh_package_lists: false
base_patch_exclude: []
base_unwatched_units: []
base_lock_wait: 300
base_min_free_mb: 2048
base_max_clock_skew: 30
base_probe_ports: true
base_open_ports: true
base_cluster_networks: []
base_reboot_wait: 900
base_reboot_delay: 2
control_interface: ""  # noqa: var-naming[no-role-prefix]
