---
argument_specs:
  main:
    short_description: Provides Docker volumes on NFS and Ceph
    options: &options
      volplugin_version:
        type: str
        default: ""
        description: The release or build to install, such as C(v0.3.0); empty for no volplugin.
      volplugin_archive:
        type: str
        default: ""
        description: >-
          The required archive of its programs, as a URL that each node downloads or an absolute path on the controller. C({version}) stands for
          C(volplugin_version).
      volplugin_checksums:
        type: dict
        default: {}
        description: >-
          The archive's SHA-256 checksum, required for each version, as in C({"v0.3.0": "9f86d0…"}).
      volplugin_global:
        type: dict
        default: {}
        description: Settings in the format of C(volcli global upload).
      volplugin_policies:
        type: dict
        default: {}
        description: Storage policies by name (without dots), in the format of C(volcli policy upload). Those uploaded by hand are kept.
      volplugin_trials:
        type: dict
        default: {}
        description: >-
          Options, by policy, for the test volume that verify creates, mounts and removes. Each NFS policy needs C(mount) with a SERVER:/PATH in the node's own
          subnet, not behind a bond, VLAN or bridge.
      volplugin_networks:
        type: list
        elements: str
        default: []
        description: Networks and addresses that may reach its etcd and API, which ask for no certificate; by default C(control_subnet).
      volplugin_driver_name:
        type: str
        default: volcontiv
        description: The volume driver's name in Docker.
      volplugin_port:
        type: int
        default: 9005
        description: The port of its API on the managers.
      volplugin_etcd_port:
        type: int
        default: 2389
        description: The client port of its own etcd on the managers.
      volplugin_etcd_peer_port:
        type: int
        default: 2390
        description: The port between the members of its own etcd.
      volplugin_data_dir:
        type: path
        default: /var/lib/clusterctl-volplugin/etcd
        description: The data directory of its own etcd. The contents tell whether the manager is already a member.
      volplugin_wait:
        type: int
        default: 60
        description: Seconds for volplugin or its etcd to answer after a start, and for a new manager to join that etcd.
      volplugin_verify_wait:
        type: int
        default: 10
        description: Seconds that verify waits for volplugin to be healthy.
      volplugin_trial_wait:
        type: int
        default: 30
        description: Seconds for a test volume to be created, mounted or removed.
      volplugin_download_wait:
        type: int
        default: 60
        description: Seconds without data after which the archive's download fails.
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
