---
argument_specs:
  main:
    short_description: The role ucp adds each node to Docker UCP (MKE 3)
    options: &options
      ucp_version:
        type: str
        default: ""
        description: >-
          C(ucp_version) is the full version of UCP or MKE to install, in quotes, for example C("3.8.11"). You must set C(ucp_version) when
          C(scheduler_provider) is C(ucp-swarm).
      ucp_image:
        type: str
        default: ""
        description: >-
          C(ucp_image) is the Docker image of UCP's installer, without a tag. C(ucp_image) defaults to C(docker/ucp) or C(mirantis/ucp), depending on UCP's
          version. If C(ucp_image) names a mirror, such as C(mirror.example.com/mirantis/ucp), all of UCP's images come from that mirror.
      ucp_admin_username:
        type: str
        default: admin
        description: C(ucp_admin_username) names the administrator's account that UCP's installation creates, and that later jobs use to query UCP.
      ucp_admin_password:
        type: str
        default: ""
        no_log: true
        description: C(ucp_admin_password) is the password of UCP's administrator.
      ucp_admin_password_file:
        type: str
        no_log: false
        default: ""
        description: >-
          C(ucp_admin_password_file) is the absolute path of a file on the controller with the password of UCP's administrator, and overrides
          C(ucp_admin_password).
      ucp_license_file:
        type: str
        default: ""
        description: >-
          C(ucp_license_file) is the absolute path of UCP's licence (docker_subscription.lic) on the controller. clusterctl uses C(ucp_license_file) when it
          installs UCP.
      ucp_names:
        type: list
        elements: str
        default: []
        description: >-
          C(ucp_names) lists extra host names and addresses for UCP's TLS certificates, besides the virtual IP address and the node's own name and address. You
          can add names to C(ucp_names) even after UCP is installed.
      ucp_controller_port:
        type: int
        default: 443
        description: C(ucp_controller_port) is the TCP port of UCP's API and web pages, which is set when UCP is installed.
      ucp_swarm_port:
        type: int
        default: 2376
        description: C(ucp_swarm_port) is the TCP port of UCP's classic Swarm API, which is set when UCP is installed.
      ucp_pull:
        type: str
        default: missing
        choices: [missing, always, never]
        description: >-
          C(ucp_pull) decides when the nodes pull UCP's images from a registry. With C(ucp_pull: never), UCP's images must come from the files in
          C(image_archives).
      ucp_force_minimums:
        type: bool
        default: false
        description: C(ucp_force_minimums) lets clusterctl install UCP even on machines below Mirantis' minimum requirements.
      ucp_install_options:
        type: list
        elements: str
        default: []
        description: >-
          C(ucp_install_options) lists extra options for the C(install) command of UCP's installer, one argument per element, for example C(--swarm-only). Do
          not put secrets into C(ucp_install_options).
      ucp_upgrade_options:
        type: list
        elements: str
        default: []
        description: C(ucp_upgrade_options) lists extra options for the C(upgrade) command of UCP's installer, for example C(--force-port-check).
      ucp_pod_cidr:
        type: str
        default: ""
        description: C(ucp_pod_cidr) is the address range of UCP's Kubernetes pods (192.168.0.0/16 if empty), which cannot change after UCP is installed.
      ucp_service_cidr:
        type: str
        default: ""
        description: >-
          C(ucp_service_cidr) is the address range of the Kubernetes services in UCP 3.2 or later (10.96.0.0/16 if empty), which cannot change after UCP is
          installed.
      ucp_accept_risks:
        type: list
        elements: str
        default: []
        description: >-
          C(ucp_accept_risks) lists the requirements of UCP that a node may fail without blocking a job. C(ucp_accept_risks) accepts C(ucp_cgroup) (an old UCP
          on cgroup v2), C(ucp_address_range) (colliding address ranges), C(ucp_system) (Debian) and C(ucp_edition) (an unsupported Docker edition).
      ucp_backup:
        type: bool
        default: true
        description: >-
          C(ucp_backup) decides whether clusterctl backs up UCP before it upgrades UCP. Without a recent backup, UCP's installer may refuse to upgrade.
      ucp_wait:
        type: int
        default: 600
        description: >-
          C(ucp_wait) sets how many seconds UCP may take to become ready after a node has joined the swarm, rebooted, restarted Docker or been upgraded.
      ucp_tool_wait:
        type: int
        default: 3600
        description: >-
          C(ucp_tool_wait) sets how many seconds a job waits for one command of UCP's installer. When a job gives up waiting for UCP's installer, the installer
          keeps running on the node. A later job waits for a UCP installer that is still running.
      ucp_verify_wait:
        type: int
        default: 30
        description: >-
          C(ucp_verify_wait) sets how many seconds C(node verify) waits for UCP to be healthy on a node. Just after a node has joined, restarted or been
          upgraded, C(ucp_wait) applies instead of C(ucp_verify_wait).
      ucp_answer_wait:
        type: int
        default: 20
        description: C(ucp_answer_wait) sets how many seconds UCP on a manager may take to answer a request.
      ucp_leave_wait:
        type: int
        default: 120
        description: >-
          When a manager leaves the cluster, clusterctl waits up to C(ucp_leave_wait) seconds for UCP to remove that manager from its internal databases.
      image_archives:
        type: list
        elements: str
        default: []
        description: >-
          C(image_archives) lists folders or files on the controller with Mirantis' image archives of UCP and DTR, such as C(ucp_images_3.8.11.tar.gz). Every
          node loads only those files from C(image_archives) that match the chosen version of UCP or DTR.
      image_registry_username:
        type: str
        default: ""
        description: C(image_registry_username) is the account with which the nodes log in to the registry from which they pull the images of UCP and DTR.
      image_registry_password:
        type: str
        default: ""
        no_log: true
        description: C(image_registry_password) is the password for the registry from which the nodes pull the images of UCP and DTR.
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
