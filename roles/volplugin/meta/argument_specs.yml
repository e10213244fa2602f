---
argument_specs:
  main:
    short_description: Run volplugin, which gives Docker volumes on NFS and Ceph
    options: &options
      volplugin_version:
        type: str
        default: ""
        description: Release of volplugin, quoted, for example C("0.4"). Empty means that the cluster has no volplugin.
      volplugin_archive:
        type: str
        default: https://github.com/contiv/volplugin/releases/download/{version}/volplugin-{version}.tar.bz2
        description: Archive of the release. A URL, from which every node fetches it, or the whole path of a file on the control host. C({version}) stands for the version.
      volplugin_checksums:
        type: dict
        default: {}
        description: 'SHA-256 of the archive by version, for example C({"0.4": "9f86d0…"}). Without one nothing is installed.'
      volplugin_global:
        type: dict
        default: {}
        description: Global settings of volplugin, as C(volcli global upload) takes them.
      volplugin_policies:
        type: dict
        default: {}
        description: Policies by name, each as C(volcli policy upload) takes it. Others that somebody uploaded stay.
      volplugin_trials:
        type: dict
        default: {}
        description: >-
          Options, by policy, of the volume that the verify door makes, mounts and removes on every node with the driver. A policy on NFS needs the option
          C(mount), a share like SERVER:/PATH.
      volplugin_networks:
        type: list
        elements: str
        default: []
        description: Networks and addresses that may reach the store and the interface of volplugin, which ask for no certificate. Empty is the control subnet.
      volplugin_driver_name:
        type: str
        default: volcontiv
        description: Name of the volume driver in Docker.
      volplugin_port:
        type: int
        default: 9005
        description: Port of volplugin's interface on managers.
      volplugin_etcd_port:
        type: int
        default: 2389
        description: Port for clients of volplugin's own etcd on managers.
      volplugin_etcd_peer_port:
        type: int
        default: 2390
        description: Port for its members.
      volplugin_data_dir:
        type: path
        default: /var/lib/clusterctl-volplugin/etcd
        description: Data directory of its members. What is in it decides whether a member is new.
      volplugin_wait:
        type: int
        default: 60
        description: Seconds to wait until a started member or program serves, and for a member to join through.
      volplugin_verify_wait:
        type: int
        default: 10
        description: Seconds that the verify door waits for volplugin to become healthy.
      volplugin_trial_wait:
        type: int
        default: 30
        description: Seconds that each step with a trial volume may take.
      volplugin_download_wait:
        type: int
        default: 60
        description: Seconds to wait for the server of the archive whenever it sends nothing.
  upgrade:
    short_description: Like main, after another release was chosen
    options: *options
  check:
    short_description: Look for what would be in the way of volplugin on this node
    options: *options
  verify:
    short_description: Report volplugin on this node as the fact clusterctl_service_volplugin
    options: *options
  compare:
    short_description: "Read-only: list what main would change in clusterctl_changes_volplugin"
    options: *options
  cleanup:
    short_description: Leave the store of volplugin and remove what the level promises
    options: *options
  forget:
    short_description: Take lost members off the list of the store, on clusterctl_peer
    options: *options
