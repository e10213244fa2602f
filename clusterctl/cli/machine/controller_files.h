// Sets up a controller's configuration, SSH key, state directory and systemd unit.
// Existing files are left unchanged. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::cli {

// The daemon's paths and addresses, from its existing or planned configuration.
struct ControllerSetup {
  fs::path config, state_dir, socket, key;
  std::string listen;  // such as "0.0.0.0:9007"; empty without a TCP listener
  bool tls = false;    // whether the TCP listener uses TLS
  // The configuration to write; empty if one exists. `draft` is the version used for validation,
  // which omits an SSH key that does not exist yet.
  std::string text, draft;
};

struct ControllerOptions {
  fs::path config, state_dir;      // an empty state_dir means the configured or default one
  fs::path socket;                 // for a new configuration; empty means the default
  std::string listen;              // ADDRESS:PORT; empty means the configured or default one
  std::string cluster_name;        // for a new state directory
  std::vector<std::string> names;  // host names that clients use, for a new configuration
};

inline constexpr const char* kDefaultConfig = "/etc/clusterctl/clusterctl.yml";
inline constexpr const char* kEtcdUnitName = "clusterctl-etcd.service";

// Works out the setup without writing anything. Fails if the options are invalid, or with kConflict
// if they contradict an existing configuration.
Result<ControllerSetup> plan_controller(const ControllerOptions& options);
// Runs the daemon's configuration check and, for a new configuration, tests that its address can be
// bound. Leaves no files behind.
Status check_controller(const ControllerSetup& setup);
// Writes the missing files and describes each in `done`. A non-empty `policy` is the initial accept
// policy of a new cluster; it does not affect an existing one.
Status write_controller(const ControllerSetup& setup, const std::string& policy,
                        std::vector<std::string>& done);
// Returns true if the state directory already holds a cluster.
bool has_state(const ControllerSetup& setup);
// Returns true if the state directory belongs to a controller of a group.
bool is_in_group(const ControllerSetup& setup);
// Fails unless a program of this machine could listen there.
Status check_free_port(const std::string& address, int64_t port);
// Returns true for a host that stands for all addresses of the machine.
bool is_wildcard_address(const std::string& host);
// Puts an IPv6 address into brackets.
std::string host_in_url(const std::string& address);
// Returns true if only this machine can reach the address.
bool is_loopback_listen(const std::string& listen);

// Returns a warning when Ansible, which the package only recommends, is not installed; else "".
std::string missing_ansible();

// Returns true if this machine was booted with systemd.
bool has_systemd();
// Creates the unit and the group if they are missing, then enables and starts the daemon.
Status start_by_systemd(const ControllerSetup& setup, std::vector<std::string>& done);
// Creates the unit of the controllers' etcd, unless the package or the operator has provided it.
Status write_etcd_unit(std::vector<std::string>& done);
// Returns the command that starts the daemon without systemd.
std::string start_command(const ControllerSetup& setup);

}  // namespace clusterctl::cli
