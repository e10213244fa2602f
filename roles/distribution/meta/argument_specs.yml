---
argument_specs:
  main:
    short_description: Runs the open registry with TLS and passwords
    options: &options
      distribution_version:
        type: str
        default: ""
        description: The version of the package docker-registry, or its beginning; by default whichever the repository has.
      distribution_port:
        type: int
        default: 5000
        description: The port on which each replica listens.
      distribution_users:
        type: dict
        default: {}
        no_log: true
        description: Users besides C(registry_username), mapped to their passwords. All may push and pull.
      distribution_directory:
        type: str
        default: /var/lib/clusterctl-registry
        description: >-
          The folder for the images. With C(dtr_storage: nfs) and no C(dtr_nfs_url), mount the share here yourself on each replica.
      distribution_uid:
        type: int
        default: 60700
        description: The registry's user and group id, the same on all replicas because they may share a folder.
      distribution_change_storage:
        type: bool
        default: false
        description: Allow C(node update) to change the storage. Existing images are not moved.
      distribution_min_free_mb:
        type: int
        default: 2048
        description: Free megabytes in the image folder below which a replica warns.
      distribution_wait:
        type: int
        default: 30
        description: Seconds that verify waits for a replica to answer.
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
  survey:
    short_description: "Read-only: name the images that a cleanup at the level images would delete"
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  forget:
    short_description: Does nothing; the service has no members
    options: *options
  prune:
    short_description: Delete the images that have no tag and that no service needs
    options: *options
