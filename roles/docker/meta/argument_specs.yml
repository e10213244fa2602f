---
argument_specs:
  main:
    short_description: Configures and runs the Docker engine
    options: &options
      docker_edition:
        type: str
        default: distribution
        choices: [distribution, ce, cs, ee, mcr]
        description: >-
          The operating system's package, Docker's own (C(ce)) or a commercial one. All but the first need C(docker_repository), C(docker_packages_dir) or a
          repository on the machine.
      docker_packages:
        type: list
        elements: str
        description: Packages to install instead of the edition's, as C(name), C(name=version), or C(name?) to skip one that no repository has.
      docker_version:
        type: str
        default: ""
        description: The version to install, such as C("20.10.24"); by default whichever the distribution offers.
      docker_repository:
        type: str
        default: ""
        no_log: true
        description: The URL of a package repository, such as C(https://download.docker.com/linux/debian). It may contain the name of a subscription.
      docker_repository_suite:
        type: str
        default: ""
        description: The repository's apt suite; by default the code name of the node's release.
      docker_repository_components:
        type: list
        elements: str
        default: [stable]
        description: The repository's apt components, such as C(stable-19.03).
      docker_repository_key_file:
        type: str
        default: ""
        description: The absolute path of the repository's ASCII-armored public key on the controller.
      docker_packages_dir:
        type: str
        default: ""
        description: For sites without a repository, a folder on the controller with Docker's .deb files and the dependencies that the distribution lacks.
      docker_daemon_options:
        type: dict
        default: {}
        description: >-
          Keys for /etc/docker/daemon.json, which override clusterctl's. C(hosts) and C(containerd) are rejected, and in a swarm also C(live-restore) and
          C(firewall-backend: nftables).
      docker_log_max_size:
        type: str
        default: 50m
        description: The size at which a container's log is rotated.
      docker_log_max_files:
        type: int
        default: 3
        description: The most log files for each container (Docker's C(max-file)).
      docker_data_root:
        type: str
        default: /var/lib/docker
        description: The directory for images, containers and volumes. New installations of Docker 29 or later keep images in /var/lib/containerd.
      docker_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that must be free in the image directory for a commission. Later, less is only a warning.
      docker_start_probe:
        type: bool
        default: true
        description: Let verify start and remove a test container. It uses an image that the node has, but runs no program from it.
      docker_wait:
        type: int
        default: 60
        description: Seconds to wait for the engine to answer.
      env:
        type: dict
        default: {}
        description: >-
          C(http_proxy), C(https_proxy) and C(no_proxy) for the services. Docker's C(no_proxy) also gets loopback, C(control_subnet), the VIP and the node's
          name.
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
