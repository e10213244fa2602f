---
argument_specs:
  main:
    short_description: Set the host name and list the managers in /etc/hosts
    options: &options
      base_set_host_name:
        type: bool
        default: true
        description: >-
          Whether the machine's host name is set to its node name, unless that name is an IP address. An adopted machine is renamed only if you set this
          variable yourself.
      base_manage_hosts:
        type: bool
        default: true
        description: >-
          Whether clusterctl lists this node, the managers and the cluster's endpoint in /etc/hosts. On an adopted machine, clusterctl edits /etc/hosts only if
          you set this variable yourself.
      base_endpoint_alias:
        type: str
        default: clusterctl-endpoint
        description: >-
          Host name under which /etc/hosts lists the cluster's endpoint, which is normally the virtual IP address. If this is empty, the endpoint gets no entry.
      base_extra_packages:
        type: list
        elements: str
        default: []
        description: Extra packages to install on the node, as C(name) or C(name=version). A package written as C(name?) is skipped if no repository has it.
      base_block_unattended_upgrades:
        type: bool
        default: true
        description: Put the packages of Docker and etcd on the blacklist of unattended-upgrades, which would restart them on all nodes at once.
      base_package_lists_max_age:
        type: int
        default: 3600
        description: Maximum age of the package lists in seconds. Older package lists are refreshed before a package is installed.
      base_watch_updates:
        type: bool
        default: true
        description: >-
          Whether the daily full health check and C(node verify) report pending security updates, a required reboot and the available package versions.
      base_refresh_package_lists:
        type: bool
        default: false
        description: >-
          Whether the package lists are refreshed before the node reports its available updates. C(service ls --refresh) sets this variable for one job.
      base_patch_exclude:
        type: list
        elements: str
        default: []
        description: Names of additional packages that C(node patch) does not upgrade.
      base_lock_wait:
        type: int
        default: 300
        description: Seconds that an installation or a reboot waits while another program is changing packages or package lists on the node.
      base_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that have to be free under /var/lib before a node is commissioned.
      base_max_clock_skew:
        type: int
        default: 30
        description: Seconds by which the node's clock may differ from the controller's clock.
      base_probe_ports:
        type: bool
        default: true
        description: Whether C(node check) and C(node verify) test that the other nodes can reach the ports of this node's services.
      base_open_ports:
        type: bool
        default: true
        description: >-
          Whether clusterctl opens the cluster's ports in an active firewalld or ufw. A node that was commissioned without these firewall rules gets them only
          if you set this variable to true yourself.
      base_cluster_networks:
        type: list
        elements: str
        default: []
        description: >-
          Networks from which the node's firewall lets traffic reach the cluster's ports. Empty means C(control_subnet), or else the subnet of the node's own
          address.
      base_reboot_wait:
        type: int
        default: 900
        description: Seconds a node may take to come back up after the reboot command.
      base_reboot_delay:
        type: int
        default: 2
        description: Seconds between the reboot command and the reboot.
      control_interface:
        type: str
        default: ""
        description: >-
          Network interface for cluster traffic. Empty means the interface that has the node's SSH address (C(ansible_host)), or else the one with the default
          route.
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
