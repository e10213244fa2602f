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
          Docker image of UCP's installer, without a tag. Empty means C(docker/ucp) or C(mirantis/ucp), depending on the version. If you name a mirror, such as
          C(mirror.example.com/mirantis/ucp), UCP's other images come from that mirror too.
      ucp_admin_username:
        type: str
        default: admin
        description: User name of UCP's administrator. UCP's installation creates the administrator's account, and later jobs use that account to query UCP.
      ucp_admin_password:
        type: str
        default: ""
        no_log: true
        description: Password of UCP's administrator.
      ucp_admin_password_file:
        type: str
        no_log: false
        default: ""
        description: Absolute path of a file on the controller with the password of UCP's administrator. The password file overrides C(ucp_admin_password).
      ucp_license_file:
        type: str
        default: ""
        description: Absolute path of UCP's licence (docker_subscription.lic) on the controller, which is used when UCP is installed.
      ucp_names:
        type: list
        elements: str
        default: []
        description: >-
          Extra host names and addresses for UCP's TLS certificates, besides C(service_vip) and the node's own. You can add names to UCP's certificates after
          the installation.
      ucp_controller_port:
        type: int
        default: 443
        description: TCP port of UCP's API and web pages, which is set when UCP is installed.
      ucp_swarm_port:
        type: int
        default: 2376
        description: TCP port of UCP's classic Swarm API, which is set when UCP is installed.
      ucp_pull:
        type: str
        default: missing
        choices: [missing, always, never]
        description: When the nodes pull UCP's images from a registry. With C(never), the images must come from C(image_archives).
      ucp_force_minimums:
        type: bool
        default: false
        description: Install UCP even on machines below the vendor's minimum requirements.
      ucp_install_options:
        type: list
        elements: str
        default: []
        description: >-
          Extra options for the C(install) command of UCP's installer, one argument per element, for example C(--swarm-only). Do not put secrets into the
          installer's options.
      ucp_upgrade_options:
        type: list
        elements: str
        default: []
        description: Extra options for the C(upgrade) command of UCP's installer, for example C(--force-port-check).
      ucp_pod_cidr:
        type: str
        default: ""
        description: Address range of the Kubernetes pods, which cannot change after UCP is installed. Empty means UCP's default, 192.168.0.0/16.
      ucp_service_cidr:
        type: str
        default: ""
        description: >-
          Address range of the Kubernetes services in UCP 3.2 or later, which cannot change after UCP is installed. Empty means UCP's default, 10.96.0.0/16.
      ucp_accept_risks:
        type: list
        elements: str
        default: []
        description: >-
          Codes of failed UCP checks that should not block a job, out of C(ucp_cgroup), C(ucp_address_range), C(ucp_system) and C(ucp_edition). A risk that you
          have accepted appears only as a warning of the job.
      ucp_backup:
        type: bool
        default: true
        description: Whether clusterctl backs up UCP before it upgrades UCP. Without a recent backup, UCP's installer may refuse to upgrade.
      ucp_wait:
        type: int
        default: 600
        description: Seconds that UCP may take to get ready on a node after it joins, reboots, restarts its engine or is upgraded.
      ucp_tool_wait:
        type: int
        default: 3600
        description: >-
          Seconds to wait for one command of UCP's installer. An installer command that takes longer keeps running on the node, and the next job waits for it
          again.
      ucp_verify_wait:
        type: int
        default: 30
        description: Seconds that verification waits for UCP to be healthy on a node that has not just joined, restarted or been upgraded.
      ucp_answer_wait:
        type: int
        default: 20
        description: Seconds that UCP on a manager may take to answer a request.
      ucp_leave_wait:
        type: int
        default: 120
        description: Seconds to wait for UCP to remove a manager that leaves the cluster from UCP's databases.
      image_archives:
        type: list
        elements: str
        default: []
        description: >-
          Folders or files on the controller with the vendor's image archives, such as C(ucp_images_3.8.11.tar.gz). clusterctl loads the image archives of the
          chosen version on every node.
      image_registry_username:
        type: str
        default: ""
        description: Account with which the nodes log in to the registry that has the vendor's images of UCP and DTR.
      image_registry_password:
        type: str
        default: ""
        no_log: true
        description: Password of the account in C(image_registry_username).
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
