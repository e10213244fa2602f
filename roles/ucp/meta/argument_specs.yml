---
argument_specs:
  main:
    short_description: Adds each node to Docker UCP (MKE 3)
    options: &options
      ucp_version:
        type: str
        default: ""
        description: >-
          The full version of UCP or MKE, such as C("3.8.11"); required with C(scheduler_provider: ucp-swarm).
      ucp_image:
        type: str
        default: ""
        description: >-
          The installer's image, without a tag; by default C(docker/ucp) or C(mirantis/ucp), depending on the version. A mirror, as in
          C(mirror.example.com/mirantis/ucp), supplies all of UCP's images.
      ucp_admin_username:
        type: str
        default: admin
        description: The administrator's account, which the installation creates and later jobs use.
      ucp_admin_password:
        type: str
        default: ""
        no_log: true
        description: The administrator's password.
      ucp_admin_password_file:
        type: str
        no_log: false
        default: ""
        description: The absolute path of a file on the controller that overrides C(ucp_admin_password).
      ucp_license_file:
        type: str
        default: ""
        description: The absolute path of the licence (docker_subscription.lic) on the controller; used at installation.
      ucp_names:
        type: list
        elements: str
        default: []
        description: Host names and addresses for UCP's certificates, besides the VIP and the node's own. You can add more after the installation.
      ucp_controller_port:
        type: int
        default: 443
        description: The TCP port of the API and web pages; fixed at installation.
      ucp_swarm_port:
        type: int
        default: 2376
        description: The TCP port of the classic Swarm API; fixed at installation.
      ucp_pull:
        type: str
        default: missing
        choices: [missing, always, never]
        description: When to pull UCP's images. With C(never), they must be in C(image_archives).
      ucp_force_minimums:
        type: bool
        default: false
        description: Install even on machines below Mirantis' minimum requirements.
      ucp_install_options:
        type: list
        elements: str
        default: []
        description: More arguments for C(install), one per element, such as C(--swarm-only). Include no secrets.
      ucp_upgrade_options:
        type: list
        elements: str
        default: []
        description: More arguments for C(upgrade), such as C(--force-port-check).
      ucp_pod_cidr:
        type: str
        default: ""
        description: The address range of Kubernetes pods, by default 192.168.0.0/16; fixed at installation.
      ucp_service_cidr:
        type: str
        default: ""
        description: The address range of Kubernetes services from UCP 3.2 on, by default 10.96.0.0/16; fixed at installation.
      ucp_accept_risks:
        type: list
        elements: str
        default: []
        description: >-
          Findings to accept: C(ucp_cgroup) (an old UCP on cgroup v2), C(ucp_address_range) (colliding ranges), C(ucp_system) (Debian) and C(ucp_edition) (an
          unsupported Docker edition).
      ucp_backup:
        type: bool
        default: true
        description: Back up UCP before an upgrade, which the installer may refuse without a recent backup.
      ucp_wait:
        type: int
        default: 600
        description: Seconds for UCP to become ready after a join, upgrade, reboot or restart of Docker.
      ucp_tool_wait:
        type: int
        default: 3600
        description: Seconds to wait for one command of the installer. After that it keeps running, and the next job waits for it.
      ucp_verify_wait:
        type: int
        default: 30
        description: Seconds that verify waits for UCP to be healthy, where C(ucp_wait) does not apply.
      ucp_answer_wait:
        type: int
        default: 20
        description: Seconds that UCP on a manager may take to answer a request.
      ucp_leave_wait:
        type: int
        default: 120
        description: Seconds to wait for UCP to remove a leaving manager from its databases.
      image_archives:
        type: list
        elements: str
        default: []
        description: >-
          Folders or files on the controller with Mirantis' archives of UCP and DTR, such as C(ucp_images_3.8.11.tar.gz). Only those of the chosen versions are
          loaded.
      image_registry_username:
        type: str
        default: ""
        description: The account with which the nodes pull the images of UCP and DTR.
      image_registry_password:
        type: str
        default: ""
        no_log: true
        description: The password of C(image_registry_username).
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
