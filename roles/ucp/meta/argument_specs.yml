---
argument_specs:
  main:
    short_description: Make the node a part of Docker UCP (MKE 3)
    options: &options
      ucp_version:
        type: str
        default: ""
        description: Full version of UCP or MKE, quoted, for example C("3.8.11"). Required when C(scheduler_provider) is C(ucp-swarm).
      ucp_image:
        type: str
        default: ""
        description: >-
          Image of the vendor's tool, without a tag. Empty means C(docker/ucp) or C(mirantis/ucp), depending on the version. With a name such as
          C(mirror.example.com/mirantis/ucp), the other images come from the same place.
      ucp_admin_username:
        type: str
        default: admin
        description: UCP's administrator. The installation creates this account; later runs use it to query controllers.
      ucp_admin_password:
        type: str
        default: ""
        no_log: true
        description: Password of the administrator.
      ucp_admin_password_file:
        type: str
        no_log: false
        default: ""
        description: Absolute path of a file on the control host with the password. It overrides C(ucp_admin_password).
      ucp_license_file:
        type: str
        default: ""
        description: Absolute path of the licence (docker_subscription.lic) on the control host. It is used by the installation.
      ucp_names:
        type: list
        elements: str
        default: []
        description: >-
          Extra names and addresses for the controllers' certificates, besides C(service_vip) and the node's own. They can be added later.
      ucp_controller_port:
        type: int
        default: 443
        description: TCP port of UCP's API and web pages. Used by the installation.
      ucp_swarm_port:
        type: int
        default: 2376
        description: TCP port of UCP's classic Swarm API. Used by the installation.
      ucp_pull:
        type: str
        default: missing
        choices: [missing, always, never]
        description: Which images are pulled from their registry. With C(never), they come from C(image_archives).
      ucp_force_minimums:
        type: bool
        default: false
        description: Install UCP even on machines below the vendor's minimum requirements.
      ucp_install_options:
        type: list
        elements: str
        default: []
        description: >-
          Extra options for the vendor's C(install), one argument per element, for example C(--swarm-only). Do not pass secrets.
      ucp_upgrade_options:
        type: list
        elements: str
        default: []
        description: Extra options for the vendor's C(upgrade), for example C(--force-port-check).
      ucp_pod_cidr:
        type: str
        default: ""
        description: Address range of Kubernetes' pods, fixed at the installation. Empty means the vendor's 192.168.0.0/16.
      ucp_service_cidr:
        type: str
        default: ""
        description: Address range of Kubernetes' services, from UCP 3.2 on and fixed at the installation. Empty means the vendor's 10.96.0.0/16.
      ucp_accept_risks:
        type: list
        elements: str
        default: []
        description: >-
          Findings that you accept, out of C(ucp_cgroup), C(ucp_address_range), C(ucp_system) and C(ucp_edition). They refuse nothing, and only the job shows them.
      ucp_backup:
        type: bool
        default: true
        description: Take the vendor's backup before an upgrade. Without a recent one, the vendor's tool may refuse to upgrade.
      ucp_wait:
        type: int
        default: 600
        description: Seconds that UCP may take to get ready on a node after it joins, reboots, restarts its engine or is upgraded.
      ucp_tool_wait:
        type: int
        default: 3600
        description: Seconds to wait for a command of the vendor's tool. A slower one keeps running, and the next run reattaches to it.
      ucp_verify_wait:
        type: int
        default: 30
        description: Seconds that verification waits for UCP at any other time.
      ucp_answer_wait:
        type: int
        default: 20
        description: Seconds that a controller may take to answer.
      ucp_leave_wait:
        type: int
        default: 120
        description: Seconds to wait for UCP to remove a departing controller from its databases.
      image_archives:
        type: list
        elements: str
        default: []
        description: >-
          Folders or files on the control host with the vendor's image archives, such as C(ucp_images_3.8.11.tar.gz). Archives of the chosen version are loaded
          on every node.
      image_registry_username:
        type: str
        default: ""
        description: Account at the registry that the vendor's images come from.
      image_registry_password:
        type: str
        default: ""
        no_log: true
        description: Password of that account.
  upgrade:
    short_description: Upgrade UCP on all managers, then on the workers of the run
    options: *options
  backup:
    short_description: "On a manager: save the vendor's backup in clusterctl_backup_dir"
    options: *options
  uninstall:
    short_description: "On the only manager after a restore or a recovery: remove a UCP whose stores are lost"
    options: *options
  remove_leftovers:
    short_description: "Next, on the other nodes: remove its containers and volumes, and bring the images for the restore"
    options: *options
  reinstall:
    short_description: "Last, on that manager: restore UCP with the vendor's tool"
    options: *options
  check:
    short_description: "Read-only: find problems on the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  compare:
    short_description: "Read-only: list what main would change in clusterctl_changes_ucp"
    options: *options
  cleanup:
    short_description: Clean up to the level in clusterctl_cleanup_level
    options: *options
  forget:
    short_description: "Through a manager: wait until lost members are gone"
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
