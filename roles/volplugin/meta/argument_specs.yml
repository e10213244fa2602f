---
argument_specs:
  main:
    short_description: The role volplugin provides Docker volumes on NFS and Ceph
    options: &options
      volplugin_version:
        type: str
        default: ""
        description: >-
          C(volplugin_version) names the release or build of volplugin to install, for example C(v0.3.0). If C(volplugin_version) is empty, the cluster has no
          volplugin.
      volplugin_archive:
        type: str
        default: ""
        description: >-
          volplugin requires C(volplugin_archive), the archive with its programs, as a URL that every node downloads or as the absolute path of a file on the
          controller. clusterctl replaces C({version}) in C(volplugin_archive) with the value of C(volplugin_version).
      volplugin_checksums:
        type: dict
        default: {}
        description: >-
          C(volplugin_checksums) maps each version of volplugin to the SHA-256 checksum of its archive, for example C({"v0.3.0": "9f86d0…"}). clusterctl
          installs a version of volplugin only if C(volplugin_checksums) has a checksum for it.
      volplugin_global:
        type: dict
        default: {}
        description: C(volplugin_global) holds volplugin's global settings, in the format of C(volcli global upload).
      volplugin_policies:
        type: dict
        default: {}
        description: >-
          C(volplugin_policies) holds volplugin's storage policies by name, each in the format of C(volcli policy upload). The name of a volplugin policy must
          not contain dots. clusterctl does not delete storage policies that you have uploaded to volplugin by hand.
      volplugin_trials:
        type: dict
        default: {}
        description: >-
          C(volplugin_trials) names the volplugin storage policies to test, each with the options for a test volume. When clusterctl verifies a node with
          volplugin's driver, it creates, mounts and removes a test volume for each policy in C(volplugin_trials). In C(volplugin_trials), an NFS policy needs
          the option C(mount) with a share such as SERVER:/PATH. volplugin can mount an NFS share only from a server in the node's own subnet, and not through a
          bond, VLAN or bridge.
      volplugin_networks:
        type: list
        elements: str
        default: []
        description: >-
          C(volplugin_networks) lists the networks and addresses that may reach volplugin's etcd and API. volplugin's etcd and API require no certificate from
          their clients. If C(volplugin_networks) is empty, the nodes' subnet (C(control_subnet)) may reach volplugin's etcd and API.
      volplugin_driver_name:
        type: str
        default: volcontiv
        description: C(volplugin_driver_name) is the name under which Docker knows volplugin's volume driver.
      volplugin_port:
        type: int
        default: 9005
        description: C(volplugin_port) is the port of volplugin's API on managers.
      volplugin_etcd_port:
        type: int
        default: 2389
        description: C(volplugin_etcd_port) is the port for clients of volplugin's own etcd on managers.
      volplugin_etcd_peer_port:
        type: int
        default: 2390
        description: C(volplugin_etcd_peer_port) is the port on which the members of volplugin's own etcd talk to each other.
      volplugin_data_dir:
        type: path
        default: /var/lib/clusterctl-volplugin/etcd
        description: >-
          C(volplugin_data_dir) is the data directory of volplugin's own etcd. clusterctl looks for existing data in C(volplugin_data_dir) to tell whether a
          manager is already a member of volplugin's etcd.
      volplugin_wait:
        type: int
        default: 60
        description: >-
          C(volplugin_wait) sets how many seconds clusterctl waits for volplugin or volplugin's etcd to answer after it starts. C(volplugin_wait) also limits
          how long a new manager waits to join volplugin's etcd.
      volplugin_verify_wait:
        type: int
        default: 10
        description: C(volplugin_verify_wait) sets how many seconds the verification of a node waits for volplugin to become healthy.
      volplugin_trial_wait:
        type: int
        default: 30
        description: C(volplugin_trial_wait) sets how many seconds C(node verify) waits for a volplugin test volume to be created, mounted or removed.
      volplugin_download_wait:
        type: int
        default: 60
        description: The download of volplugin's archive times out after C(volplugin_download_wait) seconds without data.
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
