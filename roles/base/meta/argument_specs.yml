---
argument_specs:
  main:
    short_description: Prepares each node's host name, /etc/hosts, packages and firewall
    options: &options
      base_set_host_name:
        type: bool
        default: true
        description: Set the host name to the node's name, unless that is an IP address. On an adopted machine, only if you set this explicitly.
      base_manage_hosts:
        type: bool
        default: true
        description: >-
          List the node, the managers and the cluster's address (normally the VIP) in /etc/hosts. On an adopted machine, only if you set this explicitly.
      base_endpoint_alias:
        type: str
        default: clusterctl-endpoint
        description: The name of the cluster's address (normally the VIP) in /etc/hosts; empty for no entry.
      base_extra_packages:
        type: list
        elements: str
        default: []
        description: More packages to install, as C(name), C(name=version), or C(name?) to skip one that no repository has.
      base_block_unattended_upgrades:
        type: bool
        default: true
        description: Keep Docker and etcd out of unattended upgrades and needrestart, which would restart them on all nodes at once. It also turns off the reboots of unattended-upgrades.
      base_package_lists_max_age:
        type: int
        default: 3600
        description: The age in seconds at which package lists are refreshed before an installation.
      base_watch_updates:
        type: bool
        default: true
        description: Report security updates, available versions and the need for a reboot, in full looks and C(node verify).
      base_refresh_package_lists:
        type: bool
        default: false
        description: Refresh the package lists before reporting updates, as C(service ls --refresh) does once.
      base_patch_exclude:
        type: list
        elements: str
        default: []
        description: Packages that C(node patch) must not upgrade or install, as names or patterns such as C(nvidia-*).
      base_unwatched_units:
        type: list
        elements: str
        default: []
        description: Units of the host for which a rolling job does not wait or stop, as names or patterns.
      base_lock_wait:
        type: int
        default: 300
        description: Seconds that an installation or reboot waits for another program that is changing packages or their lists.
      base_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that must be free under /var/lib for a commission.
      base_max_clock_skew:
        type: int
        default: 30
        description: Seconds by which a node's clock may differ from the controller's.
      base_probe_ports:
        type: bool
        default: true
        description: Test in C(node check) and C(node verify) that other nodes can reach the services' ports.
      base_open_ports:
        type: bool
        default: true
        description: >-
          Open the cluster's ports in an active firewalld or ufw. On a commissioned node without clusterctl's rules, only if you set this explicitly.
      base_cluster_networks:
        type: list
        elements: str
        default: []
        description: The networks to which the cluster's ports are opened; by default C(control_subnet), or else the node's own subnet.
      base_reboot_wait:
        type: int
        default: 900
        description: Seconds that a node may take to come back from a reboot.
      base_reboot_delay:
        type: int
        default: 2
        description: Seconds between the request to reboot and the reboot, unless a service waits.
      control_interface:
        type: str
        default: ""
        description: The interface for traffic between nodes; by default the one with the SSH address (C(ansible_host)), or else with the default route.
  upgrade:
    short_description: Like main, but may restart services
    options: *options
  check:
    short_description: "Read-only: find problems on the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  begin_cleanup:
    short_description: Find out which services a cleanup has to leave alone
    options: *options
  survey:
    short_description: "Read-only: list what a wipe would delete, and the ports that a commission would open"
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  release:
    short_description: Remove the controller's access and its blocks on updates
    options: {}
  check_boot:
    short_description: Report what would keep the machine from booting
    options: *options
  reboot:
    short_description: Reboot once per request and wait for the node to return
    options: *options
  after_boot:
    short_description: Restore what a boot has reset
    options: *options
  packages:
    short_description: Install the packages of every service of the host
    options: *options
  fetch:
    short_description: Download the packages of an upgrade or of a patch, and install nothing
    options: *options
  patch:
    short_description: Install the operating system's updates
    options: *options
  rollback:
    short_description: Install the packages that an upgrade has replaced
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  compare_packages:
    short_description: "Read-only: list the packages that would be installed"
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  adopt:
    short_description: Write the record of ownership and the note
    options: {}
  halt:
    short_description: Stop the engine and switch the machine off
    options: *options
