---
argument_specs:
  main:
    short_description: Runs an etcd member on each manager
    options: &options
      etcd_provider:
        type: str
        default: clusterctl
        description: C(clusterctl) installs etcd; C(external) (you run your own) and C(none) do not. C(cluster adopt) sets it from what it finds.
      etcd_address:
        type: str
        default: ""
        description: >-
          The member's address; by default that of C(control_interface), or else the SSH address. Set it on each node if managers reach each other at another
          address than SSH does.
      etcd_client_port:
        type: int
        default: 2379
        description: The port for clients, which need TLS and a certificate.
      etcd_peer_port:
        type: int
        default: 2380
        description: The port between members, with TLS and client certificates.
      etcd_data_dir:
        type: path
        default: /var/lib/etcd/clusterctl
        description: The data directory, which may be a mount point. Its contents tell whether the manager is already a member.
      etcd_extra_names:
        type: list
        elements: str
        default: []
        description: Addresses and host names for the member's certificate, besides the node's own and loopback.
      etcd_cert_days:
        type: int
        default: 1095
        description: Days for which a new certificate is valid.
      etcd_ca_days:
        type: int
        default: 3650
        description: Days for which a new CA is valid.
      etcd_keep_old_ca:
        type: bool
        default: false
        description: Keep trusting the old CA after C(cluster rotate etcd-ca), so that your client certificates still work.
      etcd_cert_renew_days:
        type: int
        default: 0
        description: Days before expiry from which C(node update) renews a certificate; 0 for a third of C(etcd_cert_days).
      etcd_cert_min_days:
        type: int
        default: 30
        description: Days before expiry from which verify reports the member as unhealthy.
      etcd_heartbeat_ms:
        type: int
        default: 250
        description: Milliseconds between the leader's heartbeats.
      etcd_election_ms:
        type: int
        default: 2500
        description: The election timeout in milliseconds; long by default, so that a busy machine causes no election.
      etcd_quota_bytes:
        type: int
        default: 2147483648
        description: The database size that raises the NOSPACE alarm.
      etcd_compaction_retention:
        type: str
        default: 8h
        description: How long old revisions are kept.
      etcd_log_level:
        type: str
        default: info
        choices: [debug, info, warn, error]
        description: How much etcd logs.
      etcd_wait:
        type: int
        default: 60
        description: Seconds for a member to become healthy after it starts.
      etcd_pending_wait:
        type: int
        default: 5
        description: Seconds to wait for a quorum on one manager before setting up the next. Health is verified after the last.
      etcd_join_wait:
        type: int
        default: 60
        description: Seconds that a new member waits to be added, and then to get its vote.
      etcd_verify_wait:
        type: int
        default: 10
        description: Seconds that verify waits for a healthy member.
      etcd_retry_delay:
        type: int
        default: 2
        description: Seconds before a failed operation is tried again.
      etcd_command_timeout:
        type: int
        default: 5
        description: Seconds that one etcdctl command may take.
      etcd_dial_timeout:
        type: int
        default: 2
        description: Seconds to wait for a connection to a member.
      etcd_remove_retries:
        type: int
        default: 5
        description: How often to try to remove a member.
      etcd_remove_wait:
        type: int
        default: 20
        description: Seconds to wait, before a removal, for one of the remaining members to be healthy.
      etcd_min_free_mb:
        type: int
        default: 1024
        description: Free MiB that C(node check) requires for the data directory.
      etcd_version:
        type: str
        description: The version of the package or archive, such as C("3.4.23"). By default a node keeps its etcd, and a new one gets the newest package.
      etcd_archive:
        type: str
        default: ""
        description: A release archive on the controller, to install instead of a package. C({version}) in the path stands for C(etcd_version).
      etcd_checksums:
        type: dict
        default: {}
        description: The archive's SHA-256 checksum for each version.
  programs:
    short_description: Install the programs from etcd_archive, without restarting the member
    options: *options
  authority:
    short_description: Take one step of the rotation of the certificate authority
    options: *options
  upgrade:
    short_description: Like main, after other packages were installed
    options: *options
  check:
    short_description: Find problems that would block a member on this node
    options: *options
  verify:
    short_description: Report the member on this node as the fact clusterctl_service_etcd
    options: *options
  cleanup:
    short_description: Take this node off the member list and clean up to the chosen level
    options: *options
  forget:
    short_description: Take lost members off the member list, through clusterctl_peer
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  found:
    short_description: Start a new cluster on all managers at once
    options: *options
  backup:
    short_description: Copy a snapshot of the keys to the controller
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
  restore:
    short_description: Give this node the data of a cluster of one member from a backup
    options: *options
  assess:
    short_description: "Read-only: report the member's data and whether it has a majority"
    options: *options
  recover:
    short_description: Make the member the only one if it has no majority, and remove lost members
    options: *options
  prune:
    short_description: Shrink the members' databases one at a time, and end the alarm NOSPACE
    options: *options
