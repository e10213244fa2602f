---
# Configuration of the daemon, /etc/clusterctl/clusterctl.yml. An unknown key is an error. Every key and its default: docs/configuration.md.
# Variables of the playbooks are not here but in the globals (clusterctl global set …).

listen:
  # Who may use the socket is root on every node: root, and the members of this group.
  unix: /run/clusterctl/clusterctl.sock
  unix_group: clusterctl
  # Further groups may use the socket with a role (docs/access.md).
  # unix_roles: {ops: operator, support: viewer}
  # With a token only (auth.token_file, clusterctl cluster token). Leave it out to listen on the socket alone. Another address than loopback,
  # or 0.0.0.0 for all, is listened on with TLS.
  tcp: 127.0.0.1:9007

# Nodes, jobs, runs with their logs, secrets, certificate authority. Must survive a reboot; needs room for the runs that are kept.
state_dir: /var/lib/clusterctl
# debug, info, warn or error; the log is standard error, so the journal.
log_level: info
# Of a new cluster; ids and secrets on the nodes are derived from it.
cluster_name: default

ansible:
  playbooks: /usr/share/clusterctl/playbooks
  config: /usr/share/clusterctl/ansible.cfg
  playbook_program: ansible-playbook
  # Added to the small, fixed environment of a run, for example proxies of this machine.
  env: {}

ssh:
  # How to reach nodes whose record says nothing else. The user is root or has passwordless sudo; the key has no passphrase and mode 0600.
  user: root
  private_key: /etc/clusterctl/id_ed25519

jobs:
  max_parallel_runs: 4
  # Ended jobs whose records are kept.
  keep: 500

logs:
  # Logs of ended jobs: at most so many, so old and so large together; the oldest go first.
  keep_jobs: 500
  keep_days: 90
  max_bytes: 4294967296

audit:
  # The record of who did what is kept for so many days (docs/access.md).
  keep_days: 400

monitor:
  # Looks every so many seconds whether the SSH server of each node answers; so many misses in a row make it Disappeared.
  enabled: true
  interval: 15
  misses: 3

looks:
  # The daemon logs in to the nodes to see how they are, unless monitor.enabled is false (docs/looks.md). The intervals are seconds.
  manager_interval: 10
  node_interval: 240

group:
  # A standby (docs/controllers.md) replaces a lost leader after so many seconds, 3 to 300. Give all controllers the same value.
  lease_seconds: 15

# This opens a plain loopback port for contiv's client (docs/compat.md).
# compat:
#   listen: 127.0.0.1:9008

auth:
  # Made at first start, readable by the daemon only.
  token_file: /var/lib/clusterctl/token
  # Names by which clients may call the TCP listener, besides localhost and loopback.
  hosts: []
  # Addresses and subnets of proxies whose X-Forwarded-For names the client (docs/controllers.md).
  trusted_proxies: []
  # Whether GET /metrics needs no token on TCP.
  open_metrics: false

# A certificate from elsewhere for the TLS listener; else the daemon makes its own (docs/access.md, TLS).
# tls:
#   certificate: /etc/clusterctl/api.crt
#   key: /etc/clusterctl/api.key

# These are told of jobs, patch windows and faults: mail, a chat and a webhook (docs/notifications.md). The files need mode 600.
# After a restart of the daemon, `clusterctl notification test` tries them.
# notifications:
#   - url: smtp://mail.example.com:587
#     from: cluster@example.com
#     to: ops@example.com
#     user: cluster@example.com
#     password_file: /etc/clusterctl/mail.password
#   - url_file: /etc/clusterctl/chat.url
#     only: trouble
#   - url: https://hooks.example.com/clusterctl
#     secret_file: /etc/clusterctl/hook.secret
