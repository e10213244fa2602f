---
# What library/etcd_node.py works with.
etcd_settings:
  name: "{{ inventory_hostname }}"
  address: "{{ etcd_address if etcd_address else ansible_host | default(inventory_hostname) }}"
  explicit: "{{ etcd_address | length > 0 }}"
  interface: "{{ control_interface | default('', true) }}"
  vip: "{{ service_vip | default('', true) }}"
  cluster_name: "{{ clusterctl_cluster_name | default('default', true) }}"
  client_port: "{{ etcd_client_port }}"
  peer_port: "{{ etcd_peer_port }}"
  data_dir: "{{ etcd_data_dir }}"
  heartbeat_ms: "{{ etcd_heartbeat_ms }}"
  election_ms: "{{ etcd_election_ms }}"
  quota_bytes: "{{ etcd_quota_bytes }}"
  compaction: "{{ etcd_compaction_retention }}"
  log_level: "{{ etcd_log_level }}"
  wait: "{{ etcd_wait }}"
  pending_wait: "{{ etcd_pending_wait }}"
  join_wait: "{{ etcd_join_wait }}"
  verify_wait: "{{ clusterctl_look_wait | default(etcd_verify_wait) }}"
  retry_delay: "{{ etcd_retry_delay }}"
  command_timeout: "{{ etcd_command_timeout }}"
  dial_timeout: "{{ etcd_dial_timeout }}"
  remove_retries: "{{ etcd_remove_retries }}"
  remove_wait: "{{ etcd_remove_wait }}"
  cert_min_days: "{{ etcd_cert_min_days }}"
  min_free_mb: "{{ etcd_min_free_mb }}"

etcd_ca_directory: "{{ clusterctl_pki_dir | default('~/.clusterctl/pki' | expanduser) }}/etcd"
# Such a member keeps its certificate if the key of its authority is lost. On any other node, that authority is a stranger's.
etcd_is_known_member: "{{ not clusterctl_existing | default('') and ('etcd' in clusterctl_recorded | default({}) or clusterctl_adopted | default(false)) }}"
# One host acts for all in a rotation, and none does once a host has failed.
etcd_acts_for_all: "{{ inventory_hostname == ansible_play_hosts_all[0] and ansible_play_hosts | length == ansible_play_hosts_all | length }}"
etcd_release: "{{ etcd_archive | etcd_release_of(etcd_version | default('', true), etcd_checksums) }}"
etcd_others: "{{ hostvars | clusterctl_recorded_elsewhere(inventory_hostname, 'etcd') }}"
etcd_other_managers: "{{ hostvars | etcd_peers(inventory_hostname, clusterctl_managers | default([]) + [clusterctl_peer | default('')], etcd_client_port) }}"
# The first manager of a new cluster starts etcd. In a cluster that has had none so far, any manager that finds none does.
etcd_first: "{{ clusterctl_initiator | default('') == inventory_hostname and not clusterctl_peer | default('') }}"
etcd_comes_later: "{{ 'etcd' in clusterctl_new_services | default([]) }}"
# An undo removes the data that its job has made, even if it leaves the rest of the node at the level membership.
etcd_level: >-
  {{ 'state' if clusterctl_cleanup.etcd_is_new | default(false) or clusterctl_cleanup.stores_are_stale | default(false)
  else clusterctl_cleanup_level | default('state') }}
# When all managers lose their data, the member list need not be kept right. After an unfinished founding it may lack the majority for that.
etcd_dissolving: >-
  {{ not clusterctl_peer | default('') and etcd_level != 'membership'
  and clusterctl_managers | default([]) | difference(ansible_play_hosts_all) == [] }}
