---
argument_specs:
  main:
    short_description: The role base prepares each node's host name, /etc/hosts, packages and firewall
    options: &options
      base_set_host_name:
        type: bool
        default: true
        description: >-
          C(base_set_host_name) decides whether clusterctl sets a machine's host name to its node name, unless that name is an IP address. An adopted machine is
          renamed only if you set C(base_set_host_name) yourself.
      base_manage_hosts:
        type: bool
        default: true
        description: >-
          C(base_manage_hosts) decides whether clusterctl edits each node's /etc/hosts. clusterctl's entries in a node's /etc/hosts name that node, the managers
          and the cluster's address (normally the virtual IP address). On an adopted machine, clusterctl edits /etc/hosts only if you set C(base_manage_hosts)
          yourself.
      base_endpoint_alias:
        type: str
        default: clusterctl-endpoint
        description: >-
          C(base_endpoint_alias) is a host name for the cluster's address (normally the virtual IP address), and is written to each node's /etc/hosts. If
          C(base_endpoint_alias) is empty, /etc/hosts gets no entry for the cluster's address.
      base_extra_packages:
        type: list
        elements: str
        default: []
        description: >-
          C(base_extra_packages) lists extra packages to install on the node, as C(name) or C(name=version). In C(base_extra_packages), a package written as
          C(name?) is skipped if no repository has it.
      base_block_unattended_upgrades:
        type: bool
        default: true
        description: >-
          C(base_block_unattended_upgrades) decides whether clusterctl stops unattended-upgrades from upgrading Docker and etcd. An unattended upgrade of Docker
          or etcd would restart that service on all nodes at once.
      base_package_lists_max_age:
        type: int
        default: 3600
        description: Before clusterctl installs a package, it refreshes the node's package lists if they are older than C(base_package_lists_max_age) seconds.
      base_watch_updates:
        type: bool
        default: true
        description: >-
          C(base_watch_updates) decides whether clusterctl reports each node's pending security updates, available package versions and need for a reboot.
          clusterctl looks for package updates in its daily health check and in C(node verify).
      base_refresh_package_lists:
        type: bool
        default: false
        description: >-
          C(base_refresh_package_lists) decides whether a node refreshes its package lists before it reports its available updates. To refresh the nodes'
          package lists just once, run C(service ls --refresh).
      base_patch_exclude:
        type: list
        elements: str
        default: []
        description: C(base_patch_exclude) lists packages that C(node patch) must not upgrade, in addition to those that clusterctl holds back itself.
      base_lock_wait:
        type: int
        default: 300
        description: >-
          C(base_lock_wait) sets how many seconds an installation or a reboot waits while another program is changing packages or package lists on the node.
      base_min_free_mb:
        type: int
        default: 2048
        description: C(base_min_free_mb) sets how many megabytes must be free under /var/lib before a node is commissioned.
      base_max_clock_skew:
        type: int
        default: 30
        description: C(base_max_clock_skew) is the number of seconds by which a node's clock may differ from the controller's clock.
      base_probe_ports:
        type: bool
        default: true
        description: >-
          C(base_probe_ports) decides whether C(node check) and C(node verify) test that a node's service ports can be reached from the other nodes.
      base_open_ports:
        type: bool
        default: true
        description: >-
          C(base_open_ports) decides whether clusterctl opens the cluster's ports in an active firewalld or ufw. If an already commissioned node has no firewall
          rules from clusterctl, you must explicitly set C(base_open_ports) to true to add them.
      base_cluster_networks:
        type: list
        elements: str
        default: []
        description: >-
          C(base_cluster_networks) lists the networks from which a node's firewall lets traffic reach the cluster's ports. If C(base_cluster_networks) is empty,
          a node opens the cluster's ports to the subnet in C(control_subnet), or to its own subnet if that variable is unset.
      base_reboot_wait:
        type: int
        default: 900
        description: C(base_reboot_wait) sets how many seconds a node may take to come back up after clusterctl has told it to reboot.
      base_reboot_delay:
        type: int
        default: 2
        description: C(base_reboot_delay) sets how many seconds a node waits before it reboots, once clusterctl has told it to reboot.
      control_interface:
        type: str
        default: ""
        description: >-
          C(control_interface) is the network interface for traffic between the nodes. If C(control_interface) is empty, clusterctl uses the interface that has
          the node's SSH address (C(ansible_host)), or else the one with the default route.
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
