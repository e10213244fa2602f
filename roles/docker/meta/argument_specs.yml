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
          Edition of Docker to install: C(distribution) is the operating system's package, C(ce) is Docker's own, and C(cs), C(ee) and C(mcr) are commercially
          supported. Every edition except C(distribution) needs a package repository on the machine, C(docker_repository) or C(docker_packages_dir).
      docker_packages:
        type: list
        elements: str
        description: >-
          Packages to install instead of the standard packages of C(docker_edition), as C(name) or C(name=version). A package written as C(name?) is skipped if
          no repository has it.
      docker_version:
        type: str
        default: ""
        description: Version of Docker to install, in quotes, for example C("20.10.24"). Empty means whichever version the distribution offers.
      docker_repository:
        type: str
        default: ""
        no_log: true
        description: >-
          URL of a repository with Docker's packages, for example C(https://download.docker.com/linux/debian). The URL is secret because it may contain a
          subscription name.
      docker_repository_suite:
        type: str
        default: ""
        description: Suite of the apt repository in C(docker_repository). Empty means the code name of the node's operating system release.
      docker_repository_components:
        type: list
        elements: str
        default: [stable]
        description: Components of the apt repository in C(docker_repository), for example C(stable-19.03).
      docker_repository_key_file:
        type: str
        default: ""
        description: Absolute path of a file on the controller with the ASCII-armored public key that signs C(docker_repository).
      docker_packages_dir:
        type: str
        default: ""
        description: >-
          Folder on the controller with Docker's packages (.deb) and any dependencies that the distribution lacks, for sites without a package repository.
      docker_daemon_options:
        type: dict
        default: {}
        description: >-
          Extra keys for /etc/docker/daemon.json, which override those that clusterctl sets. clusterctl rejects the keys C(hosts) and C(containerd), and in a
          swarm also C(live-restore) and C(firewall-backend: nftables).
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
        description: Directory in which Docker keeps images, containers and volumes. New installations of Docker 29 or later keep images in /var/lib/containerd.
      docker_min_free_mb:
        type: int
        default: 2048
        description: >-
          Megabytes that must be free in Docker's image directory before a node is commissioned. On a commissioned node, less free space causes a warning.
      docker_start_probe:
        type: bool
        default: true
        description: >-
          Whether C(node verify) tests Docker by starting a container from an image that the node already has. The test container runs none of the image's
          programs and is removed at once.
      docker_wait:
        type: int
        default: 60
        description: Seconds to wait for the Docker engine to answer.
      env:
        type: dict
        default: {}
        description: >-
          Proxy environment variables for the installed services (C(http_proxy), C(https_proxy), C(no_proxy)). clusterctl adds loopback, the control subnet, the
          virtual IP address and the node's own name to C(no_proxy).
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
