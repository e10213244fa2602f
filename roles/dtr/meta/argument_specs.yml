---
argument_specs:
  main:
    short_description: Make this node a healthy replica of the registry
    options: &options
      dtr_version:
        type: str
        default: ""
        description: Version of DTR (2.4 or later) or MSR 2, quoted, for example C("2.9.27").
      dtr_image:
        type: str
        default: ""
        description: >-
          Image name without the tag. Empty means the vendor's name for that version, C(docker/dtr), C(mirantis/dtr) or C(registry.mirantis.com/msr/dtr).
          With the name of a mirror, the other images come from the same place.
      dtr_https_port:
        type: int
        default: 443
        description: Port of the registry on its nodes.
      dtr_http_port:
        type: int
        default: 80
        description: Port on which the nodes of the registry answer without TLS. The vendor's program always opens one.
      dtr_options:
        type: list
        elements: str
        default: []
        description: Extra arguments for the vendor's C(install), for example C(--overlay-subnet), C(10.9.0.0/24). Do not pass secrets, as process lists show them.
      dtr_storage:
        type: str
        default: local
        description: >-
          Where images are kept: C(local) or C(filesystem) (both mean the node's own disk), C(volplugin), C(nfs), C(s3), C(azure), C(gcs), C(swift) or C(oss).
          The role applies it only at installation, because a later change would lose all image names.
      dtr_nfs_url:
        type: str
        default: ""
        description: Share to use when C(dtr_storage) is C(nfs), for example C(nfs://10.0.0.9/export/images).
      dtr_volume:
        type: str
        default: ""
        description: Volume, or path on each node, for images when C(dtr_storage) is C(volplugin) or C(local). For volplugin, use POLICY/NAME with an unlocked NFS policy.
      dtr_volume_driver:
        type: str
        default: volcontiv
        description: Driver that creates C(dtr_volume) on a node that does not have it.
      dtr_volume_options:
        type: dict
        default: {}
        description: Options with which the driver creates C(dtr_volume). volplugin needs C(mount), the share as SERVER:/PATH.
      dtr_storage_settings:
        type: dict
        default: {}
        no_log: true
        description: >-
          The registry's settings for the chosen object store, for example C(bucket), C(region), C(accesskey) and C(secretkey) for C(s3).
      dtr_certificate_file:
        type: path
        default: ""
        description: File on the control host with the registry's certificate (PEM), signed by the CA in C(registry_ca_file). If empty, clusterctl issues one.
      dtr_key_file:
        type: path
        default: ""
        description: File on the control host with the key of that certificate (PEM).
      dtr_certificate_days:
        type: int
        default: 1095
        description: Validity of a new certificate, in days.
      dtr_certificate_renew_days:
        type: int
        default: 0
        description: A converge renews a certificate with fewer days left than this, and the replicas restart. 0 means a third of `dtr_certificate_days`.
      dtr_certificate_min_days:
        type: int
        default: 30
        description: Verification reports a replica as unhealthy if its certificate has fewer days left than this.
      dtr_remove_last:
        type: bool
        default: false
        description: Lets a cleanup destroy the last replica, and with it the registry.
      dtr_replica_id:
        type: str
        default: ""
        description: The id of the saved replica, quoted, for the restore of a backup that does not name it.
      dtr_wait:
        type: int
        default: 1800
        description: Seconds to wait for one command of the vendor's tool, which may have to pull images. A slower command keeps running, and the next run reattaches to it.
      dtr_start_wait:
        type: int
        default: 600
        description: Seconds that a replica may take to become healthy after it is made, upgraded or rebooted, or its engine restarts.
      dtr_verify_wait:
        type: int
        default: 60
        description: Seconds that verification waits for a replica at any other time.
  upgrade:
    short_description: Like main; one command of the vendor's tool upgrades all replicas
    options: *options
  backup:
    short_description: Save the vendor's backup, which has no images, in clusterctl_backup_dir
    options: *options
  repair:
    short_description: Give the registry a healthy replica again, from the volumes of one or else from the backup
    options: *options
  check:
    short_description: "Read-only: find problems that would block a replica"
    options: *options
  verify:
    short_description: "Read-only: report the replica on this node"
    options: *options
  compare:
    short_description: "Read-only: list what main would change in clusterctl_changes_dtr"
    options: *options
  cleanup:
    short_description: Take the replica out of the registry and remove it
    options: *options
  forget:
    short_description: "On a manager: take lost replicas out of the registry"
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
