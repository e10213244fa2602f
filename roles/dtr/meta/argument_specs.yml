---
argument_specs:
  main:
    short_description: The role dtr runs the replicas of Docker Trusted Registry (DTR)
    options: &options
      dtr_version:
        type: str
        default: ""
        description: C(dtr_version) is the version of DTR (2.4 or later) or MSR 2 to install, in quotes, for example C("2.9.27").
      dtr_image:
        type: str
        default: ""
        description: >-
          C(dtr_image) is the Docker image of DTR's installer, without a tag. C(dtr_image) defaults to C(docker/dtr), C(mirantis/dtr) or
          C(registry.mirantis.com/msr/dtr), depending on DTR's version. If C(dtr_image) names a mirror, all of DTR's images come from that mirror.
      dtr_https_port:
        type: int
        default: 443
        description: C(dtr_https_port) is the port on which the DTR nodes serve the registry with TLS.
      dtr_http_port:
        type: int
        default: 80
        description: C(dtr_http_port) is the port for plain HTTP, which DTR always opens on its nodes besides the port for TLS.
      dtr_options:
        type: list
        elements: str
        default: []
        description: >-
          C(dtr_options) lists extra arguments for the C(install) command of DTR's installer, for example C(--overlay-subnet), C(10.9.0.0/24). Do not put
          secrets into C(dtr_options), because the node's process list shows them.
      dtr_storage:
        type: str
        default: local
        description: >-
          C(dtr_storage) selects where the registry keeps its images: C(local) or C(filesystem) (both mean the node's own disk), C(volplugin), C(nfs), C(s3),
          C(azure), C(gcs), C(swift) or C(oss). clusterctl never changes DTR's storage after the installation, because DTR would lose the names of all its
          images.
      dtr_nfs_url:
        type: str
        default: ""
        description: C(dtr_nfs_url) is the NFS share for the registry's images when C(dtr_storage) is C(nfs), for example C(nfs://10.0.0.9/export/images).
      dtr_volume:
        type: str
        default: ""
        description: >-
          C(dtr_volume) names the Docker volume, or the folder on each node, in which DTR keeps its images. C(dtr_volume) applies when C(dtr_storage) is
          C(volplugin) or C(local). If DTR stores its images with volplugin, write C(dtr_volume) as POLICY/NAME. The volplugin policy for DTR's volume must use
          NFS and have C(unlocked: true), so that several containers can mount the volume.
      dtr_volume_driver:
        type: str
        default: volcontiv
        description: >-
          C(dtr_volume_driver) is the Docker volume driver that creates DTR's image volume (C(dtr_volume)) on a node that does not have that volume yet.
      dtr_volume_options:
        type: dict
        default: {}
        description: >-
          C(dtr_volume_options) holds the options with which the volume driver creates DTR's image volume (C(dtr_volume)). If DTR stores its images with
          volplugin, set the key C(mount) in C(dtr_volume_options) to an NFS share, written as SERVER:/PATH.
      dtr_storage_settings:
        type: dict
        default: {}
        no_log: true
        description: >-
          C(dtr_storage_settings) holds the settings of the object store in which the registry keeps its images, for example C(bucket), C(region), C(accesskey)
          and C(secretkey) for C(s3).
      dtr_certificate_file:
        type: path
        default: ""
        description: >-
          C(dtr_certificate_file) is a PEM file on the controller with the registry's certificate, signed by the CA in C(registry_ca_file). If
          C(dtr_certificate_file) is empty, clusterctl issues the registry's certificate itself.
      dtr_key_file:
        type: path
        default: ""
        description: C(dtr_key_file) is a PEM file on the controller with the private key of the certificate in C(dtr_certificate_file).
      dtr_certificate_days:
        type: int
        default: 1095
        description: C(dtr_certificate_days) is the number of days for which a new TLS certificate of the registry is valid.
      dtr_certificate_renew_days:
        type: int
        default: 0
        description: >-
          C(node update) renews a registry certificate that expires in fewer than C(dtr_certificate_renew_days) days, and the renewal restarts the registry's
          replicas. If C(dtr_certificate_renew_days) is 0, a registry certificate is renewed in the last third of its lifetime (C(dtr_certificate_days)).
      dtr_certificate_min_days:
        type: int
        default: 30
        description: >-
          The verification of a node reports its registry replica as unhealthy if the replica's certificate expires in fewer than C(dtr_certificate_min_days)
          days.
      dtr_remove_last:
        type: bool
        default: false
        description: C(dtr_remove_last) decides whether a job may remove the last DTR replica, which destroys the registry.
      dtr_replica_id:
        type: str
        default: ""
        description: >-
          When you restore DTR, C(dtr_replica_id) names the DTR replica that made the backup. Write C(dtr_replica_id) in quotes. A restore of DTR needs
          C(dtr_replica_id) only if the backup does not record the id of its replica.
      dtr_wait:
        type: int
        default: 1800
        description: >-
          C(dtr_wait) sets how many seconds a job waits for one command of DTR's installer, which may have to pull images. When a job gives up waiting for DTR's
          installer, the installer keeps running on the node. A later job waits for a DTR installer that is still running.
      dtr_start_wait:
        type: int
        default: 600
        description: >-
          C(dtr_start_wait) sets how many seconds a DTR replica may take to become healthy after an installation, an upgrade, a reboot or a restart of Docker.
      dtr_verify_wait:
        type: int
        default: 60
        description: >-
          C(dtr_verify_wait) sets how many seconds C(node verify) waits for a DTR replica to be healthy. Just after a DTR replica has been installed, upgraded
          or restarted, C(dtr_start_wait) applies instead of C(dtr_verify_wait).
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
