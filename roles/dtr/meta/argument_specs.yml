---
argument_specs:
  main:
    short_description: Runs the replicas of Docker Trusted Registry (DTR)
    options: &options
      dtr_version:
        type: str
        default: ""
        description: The version of DTR (2.4 or later) or MSR 2, such as C("2.9.27").
      dtr_image:
        type: str
        default: ""
        description: >-
          The installer's image, without a tag; by default C(docker/dtr), C(mirantis/dtr) or C(registry.mirantis.com/msr/dtr), depending on the version. A
          mirror named here supplies all of DTR's images.
      dtr_https_port:
        type: int
        default: 443
        description: The registry's port for TLS.
      dtr_http_port:
        type: int
        default: 80
        description: The port for plain HTTP, which DTR always opens too.
      dtr_options:
        type: list
        elements: str
        default: []
        description: More arguments for C(install), such as C(--overlay-subnet), C(10.9.0.0/24). The process list shows them, so include no secrets.
      dtr_storage:
        type: str
        default: local
        description: >-
          Where images are kept: C(local) or C(filesystem) (the node's disk), C(volplugin), C(nfs), C(s3), C(azure), C(gcs), C(swift) or C(oss). Never changed
          once DTR is installed, because it would lose the images' names.
      dtr_nfs_url:
        type: str
        default: ""
        description: The share for the storage C(nfs), such as C(nfs://10.0.0.9/export/images).
      dtr_volume:
        type: str
        default: ""
        description: >-
          The Docker volume or folder for the storage C(local). For C(volplugin), POLICY/NAME with an NFS policy that has C(unlocked: true), so that several
          containers can mount it.
      dtr_volume_driver:
        type: str
        default: volcontiv
        description: The driver that creates C(dtr_volume) where it is missing.
      dtr_volume_options:
        type: dict
        default: {}
        description: The options for creating C(dtr_volume); for volplugin, C(mount) with an NFS share as SERVER:/PATH.
      dtr_storage_settings:
        type: dict
        default: {}
        no_log: true
        description: The object store's settings, such as C(bucket), C(region), C(accesskey) and C(secretkey) for C(s3).
      dtr_certificate_file:
        type: path
        default: ""
        description: A PEM file on the controller with the registry's certificate, signed by C(registry_ca_file); by default clusterctl issues one.
      dtr_key_file:
        type: path
        default: ""
        description: A PEM file on the controller with the private key for C(dtr_certificate_file).
      dtr_certificate_days:
        type: int
        default: 1095
        description: Days for which a new certificate is valid.
      dtr_certificate_renew_days:
        type: int
        default: 0
        description: Days before expiry from which C(node update) renews the certificate and restarts the replicas; 0 for a third of C(dtr_certificate_days).
      dtr_certificate_min_days:
        type: int
        default: 30
        description: Days before expiry from which verify reports the replica as unhealthy.
      dtr_remove_last:
        type: bool
        default: false
        description: Allow a job to remove the last replica, which ends the registry. Its volumes with content stay without --wipe.
      dtr_replica_id:
        type: str
        default: ""
        description: For a restore, the quoted id of the replica that made the backup, if the backup does not record it.
      dtr_wait:
        type: int
        default: 1800
        description: Seconds to wait for one command of the installer, which may pull images. After that it keeps running, and the next job waits for it.
      dtr_start_wait:
        type: int
        default: 600
        description: Seconds for a replica to become healthy after an installation, upgrade, reboot or restart of Docker.
      dtr_verify_wait:
        type: int
        default: 60
        description: Seconds that verify waits for a healthy replica, where C(dtr_start_wait) does not apply.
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
