---
argument_specs:
  main:
    short_description: Run an open registry with TLS and passwords
    options: &options
      distribution_version:
        type: str
        default: ""
        description: Version of the package docker-registry, or the beginning of one. Empty takes what the repository has.
      distribution_port:
        type: int
        default: 5000
        description: Port on which each replica listens.
      distribution_users:
        type: dict
        default: {}
        no_log: true
        description: Further users with their passwords, beside C(registry_username). Each may push and pull.
      distribution_directory:
        type: str
        default: /var/lib/clusterctl-registry
        description: Folder for the images. With C(dtr_storage) C(nfs) and no C(dtr_nfs_url), it is a share that you have mounted on each replica.
      distribution_uid:
        type: int
        default: 60700
        description: User and group id of the service. It is the same on all replicas, because they may share a folder.
      distribution_change_storage:
        type: bool
        default: false
        description: Accept another storage than the one that the replica has used. The images are not moved.
      distribution_min_free_mb:
        type: int
        default: 2048
        description: Less free space in the folder of the images is a warning.
      distribution_wait:
        type: int
        default: 30
        description: Seconds that verification waits for the replica to answer.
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
