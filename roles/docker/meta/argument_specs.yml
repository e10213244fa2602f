---
argument_specs:
  main:
    short_description: Configure and run the Docker engine
    options: &options
      docker_edition:
        type: str
        default: distribution
        choices: [distribution, ce, cs, ee, mcr]
        description: >-
          Engine to install. C(distribution) is the operating system's, C(ce) is Docker's own, and C(cs), C(ee) and C(mcr) are commercially supported. All but
          the first need a repository on the machine, C(docker_repository) or C(docker_packages_dir).
      docker_packages:
        type: list
        elements: str
        description: >-
          Packages that replace the edition's own, as C(name) or C(name=version). C(name?) is skipped if no repository has it.
      docker_version:
        type: str
        default: ""
        description: Version of the engine, quoted, for example C("20.10.24"). Empty means whatever the distribution offers.
      docker_repository:
        type: str
        default: ""
        no_log: true
        description: >-
          URL of a repository with the engine's packages, for example C(https://download.docker.com/linux/debian). It may contain a subscription name.
      docker_repository_suite:
        type: str
        default: ""
        description: Suite of an apt repository. Empty means the code name of the node's release.
      docker_repository_components:
        type: list
        elements: str
        default: [stable]
        description: Components of an apt repository, for example C(stable-19.03).
      docker_repository_key_file:
        type: str
        default: ""
        description: Absolute path of a file on the control host with the public key that signs the repository (armored).
      docker_packages_dir:
        type: str
        default: ""
        description: >-
          Folder on the control host with the engine's packages (.deb) and any dependencies the distribution lacks, for sites without a repository.
      docker_daemon_options:
        type: dict
        default: {}
        description: >-
          Extra keys for /etc/docker/daemon.json. They override the role's own. C(hosts), C(containerd) and, with swarm, C(live-restore) and C(firewall-backend:
          nftables) are refused.
      docker_log_max_size:
        type: str
        default: 50m
        description: Size at which the log of a container is rotated.
      docker_log_max_files:
        type: int
        default: 3
        description: How many rotated logs of a container are kept.
      docker_data_root:
        type: str
        default: /var/lib/docker
        description: Where the engine keeps images, containers and volumes. New installations of version 29 or later keep images in /var/lib/containerd.
      docker_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that have to be free where the engine keeps images before a node is commissioned. Later, less is a warning.
      docker_start_probe:
        type: bool
        default: true
        description: Let verify start a container from an image that the node has. It runs none of the image's programs and is removed at once.
      docker_wait:
        type: int
        default: 60
        description: Seconds to wait for the engine to answer.
      env:
        type: dict
        default: {}
        description: >-
          Proxy environment of the services (C(http_proxy), C(https_proxy), C(no_proxy)). Loopback, the control subnet, the virtual address and the node's own
          name are added to C(no_proxy).
  upgrade:
    short_description: Like main, but may restart services
    options: *options
  check:
    short_description: "Read-only: find problems on the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  repository:
    short_description: Add the operator's source of engine packages to the package manager
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  survey:
    short_description: "Read-only: list the containers and volumes that a cleanup would delete"
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  adopt:
    short_description: Note how the engine was found, so that an update leaves it running
    options: {}
  prune:
    short_description: Delete unused images and the containers of ended tasks
    options: *options
