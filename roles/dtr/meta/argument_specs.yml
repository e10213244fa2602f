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
          Docker image of DTR's installer, without a tag. Empty means C(docker/dtr), C(mirantis/dtr) or C(registry.mirantis.com/msr/dtr), depending on the
          version. If you name a mirror, DTR's other images come from that mirror too.
      dtr_https_port:
        type: int
        default: 443
        description: Port on which the DTR nodes serve the registry with TLS.
      dtr_http_port:
        type: int
        default: 80
        description: Port on which the DTR nodes answer without TLS. DTR always opens a port for plain HTTP.
      dtr_options:
        type: list
        elements: str
        default: []
        description: >-
          Extra arguments for the C(install) command of DTR's installer, for example C(--overlay-subnet), C(10.9.0.0/24). Do not put secrets into the
          installer's arguments, because the process list shows them.
      dtr_storage:
        type: str
        default: local
        description: >-
          Where the registry keeps its images: C(local) or C(filesystem) (both mean the node's own disk), C(volplugin), C(nfs), C(s3), C(azure), C(gcs),
          C(swift) or C(oss). DTR's storage is set only at installation, because a later change would lose all image names.
      dtr_nfs_url:
        type: str
        default: ""
        description: NFS share for the registry's images when C(dtr_storage) is C(nfs), for example C(nfs://10.0.0.9/export/images).
      dtr_volume:
        type: str
        default: ""
        description: >-
          Docker volume, or path on each node, for DTR's images when C(dtr_storage) is C(volplugin) or C(local). For volplugin, name the volume as POLICY/NAME,
          with an NFS policy that does not lock its volumes.
      dtr_volume_driver:
        type: str
        default: volcontiv
        description: Docker volume driver that creates C(dtr_volume) on a node that does not have that volume yet.
      dtr_volume_options:
        type: dict
        default: {}
        description: Options with which the volume driver creates C(dtr_volume). volplugin needs the option C(mount), which names the NFS share as SERVER:/PATH.
      dtr_storage_settings:
        type: dict
        default: {}
        no_log: true
        description: >-
          The registry's settings for the chosen object store, for example C(bucket), C(region), C(accesskey) and C(secretkey) for C(s3).
      dtr_certificate_file:
        type: path
        default: ""
        description: >-
          PEM file on the controller with the registry's certificate, signed by the CA in C(registry_ca_file). If you name no certificate file, clusterctl
          issues the registry's certificate itself.
      dtr_key_file:
        type: path
        default: ""
        description: PEM file on the controller with the private key of the certificate in C(dtr_certificate_file).
      dtr_certificate_days:
        type: int
        default: 1095
        description: Days for which a new TLS certificate of the registry is valid.
      dtr_certificate_renew_days:
        type: int
        default: 0
        description: >-
          C(node update) renews a registry certificate that expires in fewer days than this, which restarts the replicas. The value 0 means a third of
          C(dtr_certificate_days).
      dtr_certificate_min_days:
        type: int
        default: 30
        description: Verification reports a registry replica as unhealthy if its certificate expires in fewer days than this.
      dtr_remove_last:
        type: bool
        default: false
        description: Whether a job may remove the last DTR replica, which destroys the registry.
      dtr_replica_id:
        type: str
        default: ""
        description: The id of the DTR replica from which a backup was made, in quotes. A restore needs the replica's id only if the backup does not record it.
      dtr_wait:
        type: int
        default: 1800
        description: >-
          Seconds to wait for one command of DTR's installer, which may have to pull images. An installer command that takes longer keeps running on the node,
          and the next job waits for it again.
      dtr_start_wait:
        type: int
        default: 600
        description: Seconds that a DTR replica may take to become healthy after an installation, an upgrade, a reboot or a restart of Docker.
      dtr_verify_wait:
        type: int
        default: 60
        description: Seconds that verification waits for a DTR replica that has not just been installed, upgraded or restarted.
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
