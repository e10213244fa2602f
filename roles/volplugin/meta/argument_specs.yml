---
argument_specs:
  main:
    short_description: Run volplugin, which provides Docker volumes on NFS and Ceph
    options: &options
      volplugin_version:
        type: str
        default: ""
        description: The name of the release or build of volplugin, for example C(v0.3.0). Empty means that the cluster has no volplugin.
      volplugin_archive:
        type: str
        default: ""
        description: >-
          The archive with volplugin's programs, which is required, as a URL that every node downloads or the absolute path of a file on the controller. In the
          URL or path, C({version}) is replaced by C(volplugin_version).
      volplugin_checksums:
        type: dict
        default: {}
        description: >-
          SHA-256 checksum of C(volplugin_archive) for each version, for example C({"v0.3.0": "9f86d0…"}). clusterctl does not install a version of volplugin
          that has no checksum.
      volplugin_global:
        type: dict
        default: {}
        description: Global settings of volplugin, in the format of C(volcli global upload).
      volplugin_policies:
        type: dict
        default: {}
        description: >-
          volplugin's storage policies by name, each in the format of C(volcli policy upload). A policy's name must not contain dots. Policies that you uploaded
          to volplugin yourself are kept.
      volplugin_trials:
        type: dict
        default: {}
        description: >-
          Volume options, for each policy, of the test volume that verification creates, mounts and removes on every node with volplugin's driver. An NFS policy
          needs the option C(mount) with a share such as SERVER:/PATH, whose server must be in the subnet of an ordinary network card of the node.
      volplugin_networks:
        type: list
        elements: str
        default: []
        description: Networks and addresses that may reach volplugin's etcd and API, which require no certificate. Empty means the control subnet.
      volplugin_driver_name:
        type: str
        default: volcontiv
        description: Name of the volume driver in Docker.
      volplugin_port:
        type: int
        default: 9005
        description: Port of volplugin's API on managers.
      volplugin_etcd_port:
        type: int
        default: 2389
        description: Port for clients of volplugin's own etcd on managers.
      volplugin_etcd_peer_port:
        type: int
        default: 2390
        description: Peer port of volplugin's etcd.
      volplugin_data_dir:
        type: path
        default: /var/lib/clusterctl-volplugin/etcd
        description: Data directory of volplugin's own etcd. clusterctl decides from the contents of the data directory whether the node is a new etcd member.
      volplugin_wait:
        type: int
        default: 60
        description: Seconds to wait for volplugin's etcd or one of its programs to answer after a start, and for an etcd member that can add a new one.
      volplugin_verify_wait:
        type: int
        default: 10
        description: Seconds that verification waits for volplugin to become healthy.
      volplugin_trial_wait:
        type: int
        default: 30
        description: Seconds that verification may take to create, mount or remove a test volume.
      volplugin_download_wait:
        type: int
        default: 60
        description: Seconds without data after which the download of volplugin's archive times out.
  upgrade:
    short_description: Like main, after another release was chosen
    options: *options
  check:
    short_description: Find problems that would block volplugin on this node
    options: *options
  verify:
    short_description: Report volplugin on this node as the fact clusterctl_service_volplugin
    options: *options
  compare:
    short_description: "Read-only: list what main would change in clusterctl_changes_volplugin"
    options: *options
  cleanup:
    short_description: Leave volplugin's etcd and clean up to the chosen level
    options: *options
  forget:
    short_description: Remove lost members from volplugin's etcd, through clusterctl_peer
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  backup:
    short_description: "On a manager: save the list of volumes and the policies in clusterctl_backup_dir"
    options: *options
  restore:
    short_description: "On the first new manager: found a store with the saved records"
    options: *options
  assess:
    short_description: "Read-only: report the member's data and whether it has a majority"
    options: *options
  recover:
    short_description: Make the member the only one if it has no majority, and remove lost members
    options: *options
