---
argument_specs:
  main:
    short_description: Run an open registry with TLS and passwords
    options: &options
      distribution_version:
        type: str
        default: ""
        description: >-
          Version of the package docker-registry to install, or the first part of a version. Empty means whichever version the package repository has.
      distribution_port:
        type: int
        default: 5000
        description: Port on which each replica of the registry listens.
      distribution_users:
        type: dict
        default: {}
        no_log: true
        description: Additional users of the registry with their passwords, besides C(registry_username). Every user of the registry may push and pull.
      distribution_directory:
        type: str
        default: /var/lib/clusterctl-registry
        description: >-
          Folder in which the registry keeps its images. If C(dtr_storage) is C(nfs) and C(dtr_nfs_url) is empty, you must mount the NFS share at this folder on
          each replica yourself.
      distribution_uid:
        type: int
        default: 60700
        description: >-
          Numeric user and group id under which the registry runs. The registry's user id is the same on all replicas, because they may share a folder.
      distribution_change_storage:
        type: bool
        default: false
        description: Whether an update may switch a registry replica to a different storage. The images in the old storage are not moved to the new one.
      distribution_min_free_mb:
        type: int
        default: 2048
        description: A registry replica reports a warning if fewer megabytes than this are free in its image folder.
      distribution_wait:
        type: int
        default: 30
        description: Seconds that verification waits for a registry replica to answer.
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
