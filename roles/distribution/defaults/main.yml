---
# Every variable is described in meta/argument_specs.yml.
distribution_version: ""
distribution_port: 5000
distribution_users: {}
distribution_directory: /var/lib/clusterctl-registry
distribution_uid: 60700
distribution_change_storage: false
distribution_wait: 30
distribution_min_free_mb: 2048
