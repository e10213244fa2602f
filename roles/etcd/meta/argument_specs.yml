---
argument_specs:
  main:
    short_description: The role etcd runs an etcd member on each manager
    options: &options
      etcd_provider:
        type: str
        default: clusterctl
        description: >-
          With C(etcd_provider: clusterctl), clusterctl installs an etcd member on each manager. If C(etcd_provider) is C(external) (you run etcd yourself) or
          C(none), clusterctl installs no etcd. C(cluster adopt) sets C(etcd_provider) according to the etcd that it finds on the managers.
      etcd_address:
        type: str
        default: ""
        description: >-
          C(etcd_address) is the address on which a manager's etcd member is reached. If C(etcd_address) is empty, etcd uses the address of
          C(control_interface), or else the node's SSH address. Set C(etcd_address) for each node if SSH and the traffic between managers use different
          addresses.
      etcd_client_port:
        type: int
        default: 2379
        description: C(etcd_client_port) is the port on which etcd serves clients, which need TLS and a client certificate.
      etcd_peer_port:
        type: int
        default: 2380
        description: C(etcd_peer_port) is the port on which the etcd members talk to each other, with TLS and client certificates.
      etcd_data_dir:
        type: path
        default: /var/lib/etcd/clusterctl
        description: >-
          C(etcd_data_dir) is etcd's data directory, which may be a mount point. clusterctl looks for existing data in C(etcd_data_dir) to tell whether a
          manager is already an etcd member.
      etcd_extra_names:
        type: list
        elements: str
        default: []
        description: >-
          C(etcd_extra_names) lists extra addresses and host names for the etcd member's certificate, besides the node's name, its address and loopback.
      etcd_cert_days:
        type: int
        default: 1095
        description: C(etcd_cert_days) is the number of days for which a new etcd certificate is valid.
      etcd_ca_days:
        type: int
        default: 3650
        description: C(etcd_ca_days) is the number of days for which a new CA for etcd is valid.
      etcd_keep_old_ca:
        type: bool
        default: false
        description: >-
          C(etcd_keep_old_ca) decides whether etcd keeps trusting its old CA after C(cluster rotate etcd-ca), so that your own client certificates keep working.
      etcd_cert_renew_days:
        type: int
        default: 0
        description: >-
          C(node update) renews an etcd certificate that expires in fewer than C(etcd_cert_renew_days) days. If C(etcd_cert_renew_days) is 0, an etcd
          certificate is renewed in the last third of its lifetime (C(etcd_cert_days)).
      etcd_cert_min_days:
        type: int
        default: 30
        description: >-
          The verification of a node reports its etcd member as unhealthy if the member's certificate expires in fewer than C(etcd_cert_min_days) days.
      etcd_heartbeat_ms:
        type: int
        default: 250
        description: C(etcd_heartbeat_ms) is the number of milliseconds between two heartbeats of etcd's leader.
      etcd_election_ms:
        type: int
        default: 2500
        description: >-
          C(etcd_election_ms) is etcd's election timeout in milliseconds. The default of C(etcd_election_ms) is long, so that etcd does not elect a new leader
          just because a machine is busy.
      etcd_quota_bytes:
        type: int
        default: 2147483648
        description: C(etcd_quota_bytes) is the size of etcd's database at which etcd raises its NOSPACE alarm.
      etcd_compaction_retention:
        type: str
        default: 8h
        description: C(etcd_compaction_retention) sets how long etcd keeps old revisions of its keys before it compacts them.
      etcd_log_level:
        type: str
        default: info
        choices: [debug, info, warn, error]
        description: C(etcd_log_level) sets how much etcd logs.
      etcd_wait:
        type: int
        default: 60
        description: C(etcd_wait) sets how many seconds clusterctl waits for an etcd member to become healthy after it starts.
      etcd_pending_wait:
        type: int
        default: 5
        description: >-
          C(etcd_pending_wait) sets how many seconds a job waits for etcd's quorum on one manager before it goes on to set up the next manager. After a job has
          set up all its managers, it verifies that etcd is healthy.
      etcd_join_wait:
        type: int
        default: 60
        description: >-
          C(etcd_join_wait) sets how many seconds a new manager waits to be added to the etcd cluster. C(etcd_join_wait) also limits how long a new etcd member
          waits to become a voting member.
      etcd_verify_wait:
        type: int
        default: 10
        description: C(etcd_verify_wait) sets how many seconds the verification of a node waits for an etcd member to become healthy.
      etcd_retry_delay:
        type: int
        default: 2
        description: C(etcd_retry_delay) sets how many seconds clusterctl waits before a failed etcd operation is tried again.
      etcd_command_timeout:
        type: int
        default: 5
        description: C(etcd_command_timeout) sets how many seconds one etcdctl command may take.
      etcd_dial_timeout:
        type: int
        default: 2
        description: C(etcd_dial_timeout) sets how many seconds clusterctl waits for a connection to an etcd member.
      etcd_remove_retries:
        type: int
        default: 5
        description: C(etcd_remove_retries) sets how many times clusterctl tries to remove a member from etcd.
      etcd_remove_wait:
        type: int
        default: 20
        description: Before clusterctl removes an etcd member, it waits up to C(etcd_remove_wait) seconds for one of the remaining members to be healthy.
      etcd_min_free_mb:
        type: int
        default: 1024
        description: C(etcd_min_free_mb) sets how many MiB of free space C(node check) requires for etcd's data directory.
      etcd_version:
        type: str
        description: >-
          C(etcd_version) is the version of etcd to install from a package or from C(etcd_archive), for example "3.4.23". If C(etcd_version) is not set, a node
          keeps the etcd that it has, and a new node gets the newest etcd package.
      etcd_archive:
        type: str
        default: ""
        description: >-
          C(etcd_archive) is the path of an etcd release archive on the controller, to install instead of a package. clusterctl replaces C({version}) in
          C(etcd_archive) with the value of C(etcd_version).
      etcd_checksums:
        type: dict
        default: {}
        description: C(etcd_checksums) maps each version of etcd to the SHA-256 checksum of its release archive (C(etcd_archive)).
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
