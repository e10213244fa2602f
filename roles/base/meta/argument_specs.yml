---
argument_specs:
  main:
    short_description: Name the node and its managers
    options: &options
      base_set_host_name:
        type: bool
        default: true
        description: Make the inventory name the host name, unless it is an address.
      base_manage_hosts:
        type: bool
        default: true
        description: Keep a block in /etc/hosts with this node, the managers and the endpoint.
      base_endpoint_alias:
        type: str
        default: clusterctl-endpoint
        description: Name of the cluster's endpoint in /etc/hosts. Empty leaves it out.
      base_extra_packages:
        type: list
        elements: str
        default: []
        description: Further packages, C(name) or C(name=version). C(name?) is left out where no repository offers it.
      base_package_lists_max_age:
        type: int
        default: 3600
        description: Seconds after which the package lists are read anew before something is installed.
      base_lock_wait:
        type: int
        default: 300
        description: Seconds to wait for another program that changes packages or their lists on the node.
      base_min_free_mb:
        type: int
        default: 2048
        description: Megabytes that have to be free under /var/lib before a node is commissioned.
      base_max_clock_skew:
        type: int
        default: 30
        description: Seconds by which the node's clock may differ from the control host's.
      base_reboot_wait:
        type: int
        default: 900
        description: Seconds that a node may take from the order to reboot until it runs in a new boot.
      base_reboot_delay:
        type: int
        default: 2
        description: Seconds between the order to reboot and the reboot.
      control_interface:
        type: str
        default: ""
        description: Interface the members of the cluster talk through. Empty means the one that holds C(ansible_host), else that of the default route.
  upgrade:
    short_description: Like main, allowed to restart
    options: *options
  check:
    short_description: "Read-only: what speaks against the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  cleanup:
    short_description: Undo, as far as clusterctl_cleanup_level says
    options: *options
  forget:
    short_description: "Through a manager: remove lost members"
    options: *options
  reboot:
    short_description: Reboot once for an order and wait for the new boot
    options: *options
  packages:
    short_description: Install the packages of every service of the host
    options: *options
  compare:
    short_description: "Read-only: name what main would change"
    options: *options
  compare_packages:
    short_description: "Read-only: name the packages that would be installed"
    options: *options
