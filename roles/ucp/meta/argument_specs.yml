---
argument_specs:
  main:
    short_description: Make the node a part of Docker UCP (MKE 3)
    options: &options
      ucp_version:
        type: str
        default: ""
        description: Whole version of UCP or MKE, quoted, for example C("3.2.8"). It is needed with C(scheduler_provider) C(ucp-swarm).
      ucp_image:
        type: str
        default: ""
        description: Image of the vendor's tool, without a version. Empty means C(docker/ucp) or C(mirantis/ucp), as the version has it.
      ucp_admin_username:
        type: str
        default: admin
        description: UCP's administrator. The installation makes this account; later on it is used to ask controllers.
      ucp_admin_password:
        type: str
        default: ""
        no_log: true
        description: Password of the administrator.
      ucp_admin_password_file:
        type: str
        no_log: false
        default: ""
        description: Absolute path of a file on the control host with the password. It wins over C(ucp_admin_password).
      ucp_license_file:
        type: str
        default: ""
        description: Absolute path of the licence (docker_subscription.lic) on the control host. It is used by the installation.
      ucp_names:
        type: list
        elements: str
        default: []
        description: >-
          Further names and addresses for the certificates of controllers, beside C(service_vip) and the node's own. They can be added later.
      ucp_controller_port:
        type: int
        default: 443
        description: TCP port of UCP's interface and web pages. Used by the installation.
      ucp_swarm_port:
        type: int
        default: 2376
        description: TCP port of UCP's interface for the older kind of swarm. Used by the installation.
      ucp_pull:
        type: str
        default: missing
        choices: [missing, always, never]
        description: Which images are pulled from their registry. With C(never), they come from C(image_archives).
      ucp_force_minimums:
        type: bool
        default: false
        description: Install UCP on machines that are smaller than the vendor asks for.
      ucp_install_options:
        type: list
        elements: str
        default: []
        description: >-
          Further options of the vendor's command C(install), one element for each word, for example C(--pod-cidr=10.50.0.0/16). No secrets.
      ucp_upgrade_options:
        type: list
        elements: str
        default: []
        description: Further options of the vendor's command C(upgrade), for example C(--force-recent-backup).
      ucp_wait:
        type: int
        default: 600
        description: Seconds to wait until UCP works on a node.
      ucp_tool_wait:
        type: int
        default: 3600
        description: Seconds to wait for a command of the vendor's tool. It goes on afterwards, and the next run follows it.
      ucp_verify_wait:
        type: int
        default: 30
        description: Seconds to wait for UCP to be seen in good order.
      ucp_answer_wait:
        type: int
        default: 20
        description: Seconds that a controller may take for an answer.
      ucp_leave_wait:
        type: int
        default: 120
        description: Seconds to wait until UCP has taken a controller that leaves out of its databases.
      image_archives:
        type: list
        elements: str
        default: []
        description: >-
          Folders or files on the control host with the vendor's archives of images, such as C(ucp_images_3.2.8.tar.gz). Those of the wanted version are
          loaded on every node.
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
  check:
    short_description: "Read-only: what speaks against the node"
    options: *options
  verify:
    short_description: "Read-only: set the verify fact"
    options: *options
  compare:
    short_description: "Read-only: list what main would change in clusterctl_changes_ucp"
    options: *options
  cleanup:
    short_description: Undo, as far as clusterctl_cleanup_level says
    options: *options
  forget:
    short_description: "Through a manager: wait until lost members are gone"
    options: *options
