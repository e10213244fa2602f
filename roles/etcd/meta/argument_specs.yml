---
argument_specs:
  main:
    short_description: Make this node a healthy voting member of the cluster's etcd
    options: &options
      etcd_provider:
        type: str
        default: clusterctl
        description: >-
          Who runs etcd: with C(clusterctl), each manager runs an etcd member, and with C(external) (your own etcd) or C(none), clusterctl installs no etcd.
          C(cluster adopt) sets this variable.
      etcd_address:
        type: str
        default: ""
        description: >-
          Address on which this node's etcd member is reached. Empty means the address of C(control_interface), or else the node's SSH address. Set
          C(etcd_address) for each node if SSH and the traffic between managers use different addresses.
      etcd_client_port:
        type: int
        default: 2379
        description: Port on which etcd serves clients, which need TLS and a client certificate.
      etcd_peer_port:
        type: int
        default: 2380
        description: Port on which the etcd members talk to each other, with TLS and client certificates.
      etcd_data_dir:
        type: path
        default: /var/lib/etcd/clusterctl
        description: >-
          etcd's data directory, which may be a mount point. clusterctl decides from the contents of the data directory whether the node is a new etcd member.
      etcd_extra_names:
        type: list
        elements: str
        default: []
        description: Extra addresses and host names for the etcd member's certificate, besides the node's name, its address and loopback.
      etcd_cert_days:
        type: int
        default: 1095
        description: Days for which a new etcd certificate is valid.
      etcd_ca_days:
        type: int
        default: 3650
        description: Days for which a new CA for etcd is valid.
      etcd_keep_old_ca:
        type: bool
        default: false
        description: Whether etcd keeps trusting its old CA after C(cluster rotate etcd-ca), so that your own client certificates keep working.
      etcd_cert_renew_days:
        type: int
        default: 0
        description: C(node update) renews an etcd certificate that expires in fewer days than this. The value 0 means a third of C(etcd_cert_days).
      etcd_cert_min_days:
        type: int
        default: 30
        description: Verification reports an etcd member as unhealthy if its certificate expires in fewer days than this.
      etcd_heartbeat_ms:
        type: int
        default: 250
        description: Milliseconds between two heartbeats of etcd's leader.
      etcd_election_ms:
        type: int
        default: 2500
        description: etcd's election timeout, in milliseconds. The default is long enough that a busy machine does not cause a new leader election.
      etcd_quota_bytes:
        type: int
        default: 2147483648
        description: Size of the database at which etcd raises the alarm NOSPACE.
      etcd_compaction_retention:
        type: str
        default: 8h
        description: How long etcd keeps old revisions of its keys before it compacts them.
      etcd_log_level:
        type: str
        default: info
        choices: [debug, info, warn, error]
        description: How much etcd logs.
      etcd_wait:
        type: int
        default: 60
        description: Seconds to wait for an etcd member to become healthy after it starts.
      etcd_pending_wait:
        type: int
        default: 5
        description: >-
          Seconds that an etcd member waits for quorum while the same job still has to set up other managers. The verification at the end of the job decides
          whether etcd is healthy.
      etcd_join_wait:
        type: int
        default: 60
        description: Seconds that a new etcd member waits for a healthy member that can add it, and for its own promotion to a voting member.
      etcd_verify_wait:
        type: int
        default: 10
        description: Seconds that verification waits for an etcd member to become healthy.
      etcd_retry_delay:
        type: int
        default: 2
        description: Seconds to wait before a failed etcd operation is tried again.
      etcd_command_timeout:
        type: int
        default: 5
        description: Seconds that one etcdctl command may take.
      etcd_dial_timeout:
        type: int
        default: 2
        description: Seconds to wait for a connection to an etcd member.
      etcd_remove_retries:
        type: int
        default: 5
        description: How many times clusterctl tries to remove a member from etcd.
      etcd_remove_wait:
        type: int
        default: 20
        description: Seconds to wait for a healthy etcd member through which another member can be removed.
      etcd_min_free_mb:
        type: int
        default: 1024
        description: Free space in MiB that C(node check) requires for etcd's data directory.
      etcd_version:
        type: str
        description: >-
          Version of etcd to install from a package or from C(etcd_archive), for example "3.4.23". If no version is set, an installed etcd stays, and a new node
          gets the newest package.
      etcd_archive:
        type: str
        default: ""
        description: >-
          Path of an etcd release archive on the controller, to install instead of a package. In the path, C({version}) is replaced by C(etcd_version).
      etcd_checksums:
        type: dict
        default: {}
        description: SHA-256 checksum of the file in C(etcd_archive), for each version of etcd.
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
