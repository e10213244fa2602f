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
          Whose engine is installed. C(distribution) is that of the operating system; C(ce) is Docker's own, C(cs), C(ee) and C(mcr) are the
          commercially supported ones. All but the first need a repository on the machine, C(docker_repository) or C(docker_packages_dir).
      docker_packages:
        type: list
        elements: str
        description: >-
          Packages instead of those that the edition has, C(name) or C(name=version). C(name?) is left out where no repository offers it.
      docker_version:
        type: str
        default: ""
        description: Version of the engine, quoted, for example C("20.10.24"). Empty means whatever the distribution offers.
      docker_repository:
        type: str
        default: ""
        no_log: true
        description: >-
          Address of a repository with the engine's packages, for example C(https://download.docker.com/linux/debian). It can hold the name of a subscription.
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
          Folder on the control host with the engine's packages (.deb) and those they need beside the distribution's, for sites without such a repository.
      docker_daemon_options:
        type: dict
        default: {}
        description: >-
          Further keys of /etc/docker/daemon.json. They win over the role's own. C(hosts), C(containerd) and, with swarm, C(live-restore) and
          C(firewall-backend: nftables) are refused.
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
        description: Where the engine keeps images, containers and volumes. From version 29 on new engines keep images in /var/lib/containerd.
      docker_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that have to be free where the engine keeps images before a node is commissioned.
      docker_wait:
        type: int
        default: 60
        description: Seconds to wait for the engine to answer.
      env:
        type: dict
        default: {}
        description: >-
          Environment of the services, for proxies (C(http_proxy), C(https_proxy), C(no_proxy)). C(no_proxy) is completed with loopback, the control
          subnet, the virtual address and the node's own name.
  upgrade:
    short_description: Like main, allowed to restart
    options: *options
  check:
    short_description: "Read-only: what speaks against the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  repository:
    short_description: Make the operator's packages of the engine known to the package manager
    options: *options
  cleanup:
    short_description: Undo, as far as clusterctl_cleanup_level says
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  compare:
    short_description: "Read-only: name what main would change"
    options: *options
