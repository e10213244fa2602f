// Reads the daemon's configuration file.
// An unknown or duplicate key, a wrong type or a bad path gives a one-line error, and the daemon
// does not start. packaging/clusterctl.yml shows the keys.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/role.h"
#include "base/error.h"
#include "base/files.h"
#include "look/settings.h"
#include "notify/receiver.h"

namespace clusterctl::daemon {

struct DaemonConfig {
  fs::path file;  // the file that was read; empty: none
  fs::path unix_socket = "/run/clusterctl/clusterctl.sock";
  std::string unix_group;  // empty: "clusterctl" if there is such a group, else nobody but root
  std::map<std::string, access::Role> unix_roles;  // by the name of a further group
  std::string tcp_host;                            // empty: no TCP
  int tcp_port = 0;
  bool tcp_tls = false;
  fs::path state_dir = "/var/lib/clusterctl";
  std::string log_level = "info";
  std::string cluster_name = "default";
  fs::path playbooks;  // empty: beside the program, or /usr/share/clusterctl/playbooks
  fs::path ansible_config;
  std::optional<bool> copy_for_jobs;  // not set: only the playbooks of the package are copied
  std::string ansible_playbook = "ansible-playbook";
  std::map<std::string, std::string> ansible_env;
  std::string ssh_user = "root";
  std::string ssh_private_key;
  int max_parallel_runs = 2;
  int keep_jobs = 500;
  int log_keep_jobs = 500, log_keep_days = 90;
  int audit_keep_days = 400;
  int64_t log_max_bytes = 4LL << 30;
  bool monitor_enabled = true;
  int monitor_interval = 15, monitor_timeout = 5;  // seconds
  int monitor_misses = 3, monitor_parallel = 128;
  bool looks_enabled = true;
  look::Pace looks;
  bool compat = false;      // serve contiv's routes
  std::string compat_host;  // the loopback address of their plain listener; empty: none
  int compat_port = 0;
  fs::path token_file;  // empty: <state_dir>/token
  std::vector<std::string> hosts;
  std::vector<std::string> trusted_proxies;  // addresses and subnets
  bool open_metrics = false;                 // GET /metrics by TCP without a token
  fs::path tls_certificate, tls_key;         // empty: issued by the daemon's own CA
  fs::path tls_ca;
  fs::path join_packages;  // empty: /var/cache/clusterctl for the packaged program, else none
  int lease_seconds = 15;  // of a group's leader
  std::vector<notify::Receiver> receivers;  // webhooks; their secrets are not read yet
};

// A missing file is an error only if it is `required`.
Result<DaemonConfig> read_daemon_config(const fs::path& file, bool required);

// Puts file and line before a message that, or whose hint, names a setting in the file.
std::string with_place_of_setting(const fs::path& file, const std::string& message,
                                  const std::string& hint);

}  // namespace clusterctl::daemon
