---
argument_specs:
  main:
    short_description: The role docker configures and runs the Docker engine
    options: &options
      docker_edition:
        type: str
        default: distribution
        choices: [distribution, ce, cs, ee, mcr]
        description: >-
          C(docker_edition) selects the edition of Docker to install: C(distribution) is the operating system's package, C(ce) is Docker's own, and C(cs), C(ee)
          and C(mcr) are commercially supported. To install a Docker edition other than C(distribution), set C(docker_repository) or C(docker_packages_dir),
          unless the machine already has a repository with that edition.
      docker_packages:
        type: list
        elements: str
        description: >-
          C(docker_packages) lists packages to install instead of the standard packages of C(docker_edition), as C(name) or C(name=version). In
          C(docker_packages), a package written as C(name?) is skipped if no repository has it.
      docker_version:
        type: str
        default: ""
        description: >-
          C(docker_version) is the version of Docker to install, in quotes, for example C("20.10.24"). If C(docker_version) is empty, clusterctl installs
          whichever version of Docker the distribution offers.
      docker_repository:
        type: str
        default: ""
        no_log: true
        description: >-
          C(docker_repository) is the URL of a repository with Docker's packages, for example C(https://download.docker.com/linux/debian). clusterctl treats
          C(docker_repository) as a secret, because the URL may contain the name of a subscription.
      docker_repository_suite:
        type: str
        default: ""
        description: >-
          C(docker_repository_suite) is the suite of the apt repository in C(docker_repository), by default the code name of the node's operating system
          release.
      docker_repository_components:
        type: list
        elements: str
        default: [stable]
        description: C(docker_repository_components) lists the components of the apt repository in C(docker_repository), for example C(stable-19.03).
      docker_repository_key_file:
        type: str
        default: ""
        description: >-
          C(docker_repository_key_file) is the absolute path of a file on the controller with the ASCII-armored public key that signs C(docker_repository).
      docker_packages_dir:
        type: str
        default: ""
        description: >-
          C(docker_packages_dir) is a folder on the controller with Docker's packages (.deb) and any dependencies that the distribution lacks, for sites without
          a package repository.
      docker_daemon_options:
        type: dict
        default: {}
        description: >-
          C(docker_daemon_options) holds extra keys for /etc/docker/daemon.json, which override those that clusterctl sets. In C(docker_daemon_options),
          clusterctl rejects the keys C(hosts) and C(containerd), and in a swarm also C(live-restore) and C(firewall-backend: nftables).
      docker_log_max_size:
        type: str
        default: 50m
        description: C(docker_log_max_size) is the size at which Docker rotates the log of a container.
      docker_log_max_files:
        type: int
        default: 3
        description: C(docker_log_max_files) sets how many rotated log files Docker keeps for each container.
      docker_data_root:
        type: str
        default: /var/lib/docker
        description: >-
          C(docker_data_root) is the directory in which Docker keeps images, containers and volumes. New installations of Docker 29 or later keep images in
          /var/lib/containerd.
      docker_min_free_mb:
        type: int
        default: 2048
        description: >-
          C(docker_min_free_mb) sets how many megabytes must be free in Docker's image directory before a node is commissioned. A commissioned node with less
          free space than C(docker_min_free_mb) causes a warning.
      docker_start_probe:
        type: bool
        default: true
        description: >-
          C(docker_start_probe) decides whether C(node verify) tests Docker by starting a container from an image that the node already has. When C(node verify)
          starts a container to test Docker, it runs no program from the image and removes the container at once.
      docker_wait:
        type: int
        default: 60
        description: C(docker_wait) sets how many seconds clusterctl waits for the Docker engine to answer.
      env:
        type: dict
        default: {}
        description: >-
          C(env) holds the proxy environment variables (C(http_proxy), C(https_proxy), C(no_proxy)) for the services that clusterctl installs, such as Docker.
          clusterctl adds loopback, the nodes' subnet (C(control_subnet)), the virtual IP address and the node's own name to Docker's C(no_proxy).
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
