---
argument_specs:
  main:
    short_description: Make this node a healthy replica of the registry
    options: &options
      dtr_version:
        type: str
        default: ""
        description: Version of DTR or MSR 2, quoted, for example C("2.8.2"). From 2.4 on.
      dtr_image:
        type: str
        default: ""
        description: Name of the image without its tag. Empty means the vendor's name at that version, C(docker/dtr), C(mirantis/dtr) or C(registry.mirantis.com/msr/dtr).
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
        description: Further words for the vendor's C(install), for example C(--overlay-subnet), C(10.9.0.0/24). They show in process lists, so no secrets.
      dtr_storage:
        type: str
        default: local
        description: >-
          Where images are kept: C(local) or C(filesystem), which is the node's own disk, C(volplugin), C(nfs), C(s3), C(azure), C(gcs), C(swift) or C(oss).
          It is used when the registry is installed; changing it afterwards would lose the names of all images, so the role does not.
      dtr_nfs_url:
        type: str
        default: ""
        description: The share with C(dtr_storage) C(nfs), for example C(nfs://10.0.0.9/export/images).
      dtr_volume:
        type: str
        default: ""
        description: Volume, or path on each node, that holds images with C(dtr_storage) C(volplugin) or C(local). With volplugin POLICY/NAME.
      dtr_volume_driver:
        type: str
        default: volcontiv
        description: Driver that makes C(dtr_volume) on a node that does not have it.
      dtr_storage_settings:
        type: dict
        default: {}
        no_log: true
        description: >-
          Settings of the object store, as the registry takes them for that kind, for example C(bucket), C(region), C(accesskey) and C(secretkey) with C(s3).
      dtr_certificate_file:
        type: path
        default: ""
        description: File on the control host with the registry's certificate (PEM), signed by the authority in C(registry_ca_file). Empty lets clusterctl make one.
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
        description: A converge renews a certificate that is valid for fewer days than this. 0 is a third of `dtr_certificate_days`. The replicas restart then.
      dtr_certificate_min_days:
        type: int
        default: 30
        description: The verify door calls a replica unhealthy when the certificate is valid for fewer days than this.
      dtr_remove_last:
        type: bool
        default: false
        description: Lets a cleanup destroy the last replica, and with it the registry.
      dtr_wait:
        type: int
        default: 1800
        description: Seconds to wait for one command of the vendor's tool, which may have to pull images. One that takes longer goes on, and the next run follows it.
      dtr_start_wait:
        type: int
        default: 180
        description: Seconds that a replica may take to become healthy after a start.
      dtr_verify_wait:
        type: int
        default: 60
        description: Seconds that the verify door waits for a replica to become healthy.
  upgrade:
    short_description: Like main; one command of the vendor's tool upgrades all replicas
    options: *options
  check:
    short_description: "Read-only: what would be in the way of a replica"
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
