---
argument_specs:
  main:
    short_description: Set the host name and list the managers in /etc/hosts
    options: &options
      base_set_host_name:
        type: bool
        default: true
        description: Use the inventory name as the host name, unless it is an address. An adopted machine is renamed only if you set this yourself.
      base_manage_hosts:
        type: bool
        default: true
        description: Keep a block in /etc/hosts with this node, the managers and the endpoint. An adopted machine gets it only if you set this yourself.
      base_endpoint_alias:
        type: str
        default: clusterctl-endpoint
        description: Name of the cluster's endpoint in /etc/hosts. Empty leaves it out.
      base_extra_packages:
        type: list
        elements: str
        default: []
        description: Extra packages, as C(name) or C(name=version). C(name?) is skipped if no repository has it.
      base_block_unattended_upgrades:
        type: bool
        default: true
        description: Put the packages of Docker and etcd on the blacklist of unattended-upgrades, which would restart them on all nodes at once.
      base_package_lists_max_age:
        type: int
        default: 3600
        description: Seconds after which the package lists are refreshed before an installation.
      base_watch_updates:
        type: bool
        default: true
        description: Report pending security updates, a due reboot and the versions on offer, in full looks and in C(node verify).
      base_refresh_package_lists:
        type: bool
        default: false
        description: Read the package lists anew before that report. C(service ls --refresh) sets it for one job.
      base_patch_exclude:
        type: list
        elements: str
        default: []
        description: Names of further packages that C(node patch) leaves as they are.
      base_lock_wait:
        type: int
        default: 300
        description: Seconds to wait while another program is changing packages or package lists on the node. A reboot waits as long.
      base_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that have to be free under /var/lib before a node is commissioned.
      base_max_clock_skew:
        type: int
        default: 30
        description: Seconds by which the node's clock may differ from the control host's.
      base_probe_ports:
        type: bool
        default: true
        description: Let check and verify try whether the other nodes reach the ports of this node's services.
      base_open_ports:
        type: bool
        default: true
        description: >-
          Open the cluster's ports in an active firewalld or ufw. A node whose commission has not done so gets the rules only if you set this to true
          yourself.
      base_cluster_networks:
        type: list
        elements: str
        default: []
        description: Networks to which the ports are opened. Empty means C(control_subnet), or else the subnet of the node's own address.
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
        description: Interface for cluster traffic. Empty means the one that has C(ansible_host), or else the one with the default route.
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
