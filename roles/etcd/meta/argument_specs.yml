---
argument_specs:
  main:
    short_description: Make this node a healthy voting member of the cluster's etcd
    options: &options
      etcd_provider:
        type: str
        default: clusterctl
        description: Who runs etcd. With C(external) (your own) or C(none) the managers get no member. An adoption sets it.
      etcd_address:
        type: str
        default: ""
        description: Address of this member. Empty means that of control_interface, or else ansible_host. Set it as a host variable if SSH and the managers use different addresses.
      etcd_client_port:
        type: int
        default: 2379
        description: Port for clients (TLS, client certificates required).
      etcd_peer_port:
        type: int
        default: 2380
        description: Port for the other members (TLS, client certificates required).
      etcd_data_dir:
        type: path
        default: /var/lib/etcd/clusterctl
        description: Data directory. It may be a mount point. Its contents determine whether the member is new.
      etcd_extra_names:
        type: list
        elements: str
        default: []
        description: Extra addresses and host names for the member's certificate, besides its name, its address and loopback.
      etcd_cert_days:
        type: int
        default: 1095
        description: Validity of a new certificate, in days.
      etcd_ca_days:
        type: int
        default: 3650
        description: Validity of a new certificate authority, in days.
      etcd_keep_old_ca:
        type: bool
        default: false
        description: After a rotation of the authority, the members go on trusting the old one, so that your own client certificates keep working.
      etcd_cert_renew_days:
        type: int
        default: 0
        description: A converge renews a certificate with fewer days left than this. 0 means a third of `etcd_cert_days`.
      etcd_cert_min_days:
        type: int
        default: 30
        description: Verification reports a member as unhealthy if a certificate has fewer days left than this.
      etcd_heartbeat_ms:
        type: int
        default: 250
        description: Interval of the leader's heartbeats, in milliseconds.
      etcd_election_ms:
        type: int
        default: 2500
        description: Election timeout, in milliseconds. The defaults let busy machines keep their leader.
      etcd_quota_bytes:
        type: int
        default: 2147483648
        description: Size of the database at which etcd raises the alarm NOSPACE.
      etcd_compaction_retention:
        type: str
        default: 8h
        description: How long old revisions are kept.
      etcd_log_level:
        type: str
        default: info
        choices: [debug, info, warn, error]
        description: Log level.
      etcd_wait:
        type: int
        default: 60
        description: Seconds to wait until a started member is healthy.
      etcd_pending_wait:
        type: int
        default: 5
        description: Seconds to wait for a majority while other managers in the same run have yet to converge. Verification decides the final result.
      etcd_join_wait:
        type: int
        default: 60
        description: Seconds to wait for a usable member to join through, and for the promotion of a learner.
      etcd_verify_wait:
        type: int
        default: 10
        description: Seconds that verification waits for a member to become healthy.
      etcd_retry_delay:
        type: int
        default: 2
        description: Seconds between two attempts.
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
        description: Number of attempts to remove a member.
      etcd_remove_wait:
        type: int
        default: 20
        description: Seconds to wait for a working member that can remove others.
      etcd_min_free_mb:
        type: int
        default: 1024
        description: Free space that the check requires for the data directory, in MiB.
      etcd_version:
        type: str
        description: Version of the package or of `etcd_archive`, for example "3.4.23". Unset means the installed package, or else the newest.
      etcd_archive:
        type: str
        default: ""
        description: Path of etcd's release archive on the control host, to be used instead of a package. `{version}` stands for `etcd_version`.
      etcd_checksums:
        type: dict
        default: {}
        description: The SHA-256 of `etcd_archive` for each version.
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
    short_description: Copy a snapshot of the keys to the control host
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
