---
# Every default stands in meta/argument_specs.yml, too, with its meaning.
etcd_address: ""
etcd_client_port: 2379
etcd_peer_port: 2380
etcd_data_dir: /var/lib/etcd/clusterctl
etcd_extra_names: []
etcd_cert_days: 1095
etcd_ca_days: 3650
etcd_cert_renew_days: 0
etcd_cert_min_days: 30
etcd_heartbeat_ms: 250
etcd_election_ms: 2500
etcd_quota_bytes: 2147483648
etcd_compaction_retention: 8h
etcd_log_level: info
etcd_wait: 60
etcd_pending_wait: 5
etcd_join_wait: 60
etcd_verify_wait: 10
etcd_retry_delay: 2
etcd_command_timeout: 5
etcd_dial_timeout: 2
etcd_remove_retries: 5
etcd_remove_wait: 20
etcd_min_free_mb: 1024
etcd_archive: ""
etcd_checksums: {}
