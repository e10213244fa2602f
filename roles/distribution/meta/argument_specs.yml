---
argument_specs:
  main:
    short_description: The role distribution runs an open-source image registry with TLS and passwords
    options: &options
      distribution_version:
        type: str
        default: ""
        description: >-
          C(distribution_version) is the version of the package docker-registry to install. C(distribution_version) may be a full version number or only its
          beginning. If C(distribution_version) is empty, clusterctl installs whichever version of docker-registry the package repository has.
      distribution_port:
        type: int
        default: 5000
        description: C(distribution_port) is the port on which each replica of the open-source registry listens.
      distribution_users:
        type: dict
        default: {}
        no_log: true
        description: >-
          C(distribution_users) maps additional users of the open-source registry, besides C(registry_username), to their passwords. Every user of the
          open-source registry may push and pull.
      distribution_directory:
        type: str
        default: /var/lib/clusterctl-registry
        description: >-
          C(distribution_directory) is the folder in which the open-source registry keeps its images. If C(dtr_storage) is C(nfs) and C(dtr_nfs_url) is empty,
          you must mount the registry's NFS share at C(distribution_directory) on each replica yourself.
      distribution_uid:
        type: int
        default: 60700
        description: >-
          C(distribution_uid) is the numeric user and group id under which the open-source registry runs, and is the same on all replicas because they may share
          a folder.
      distribution_change_storage:
        type: bool
        default: false
        description: >-
          C(distribution_change_storage) must be true before C(node update) changes where the open-source registry stores its images. When you change the
          registry's storage, clusterctl does not move the existing images to the new storage.
      distribution_min_free_mb:
        type: int
        default: 2048
        description: A replica of the open-source registry reports a warning if fewer than C(distribution_min_free_mb) megabytes are free in its image folder.
      distribution_wait:
        type: int
        default: 30
        description: C(distribution_wait) sets how many seconds the verification of a node waits for a registry replica to answer.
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
