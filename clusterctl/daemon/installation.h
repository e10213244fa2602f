// Finds and checks the daemon's local files: program, playbooks, Ansible and state directory.
// Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/build.h"
#include "daemon/config.h"
#include "run/playbook_copies.h"
#include "store/sealing_place.h"

namespace clusterctl::daemon {

fs::path self_path();

// Returns the playbooks of the source tree that holds the binary, or else the packaged ones.
fs::path default_playbooks();

// Returns the object that copies the playbooks for jobs, or null if jobs read the originals. Writes
// nothing.
Result<std::shared_ptr<run::PlaybookCopies>> playbook_copies(const DaemonConfig& config);

// Returns the folder with the packages for machines that join. Empty: there is none.
fs::path offered_packages(const DaemonConfig& config);

// Returns the build as it was at the first call, which an upgrade of the package does not change.
const Build& this_build();

// Returns Ansible's version, such as "core 2.14.18", or an error that says what to install.
Result<std::string> ansible_version(const DaemonConfig& config);

// Returns reasons why playbook runs may fail. `version` is the result of ansible_version().
std::vector<std::string> ansible_warnings(const DaemonConfig& config,
                                          const Result<std::string>& version);

// Returns false if ansible.cfg or `ansible.env` sets one Python interpreter for all nodes.
bool ansible_looks_for_python(const DaemonConfig& config);

// Checks the SSH key and the path of ansible-playbook, if they are configured.
Status check_programs(const DaemonConfig& config);

store::SealingPlace sealing_place(const DaemonConfig& config);
// Returns the paths that hold the daemon's secrets. No variable may copy them to a node.
std::vector<fs::path> secret_paths(const DaemonConfig& config);
// Returns the folder for backups of the cluster's data.
fs::path backups_dir(const DaemonConfig& config);

// Checks that only the daemon's user can write to `dir`. Anyone who can write there can run
// anything on every node.
Status check_state_dir(const fs::path& dir);

// Returns the file in which `cluster init` leaves the settings for a new cluster.
fs::path new_cluster_file(const fs::path& state_dir);
// Returns the accept policy from that file, or "always" if there is no file.
Result<std::string> initial_accept_policy(const fs::path& state_dir);

// Reads the program of quick looks. Without one, the looks are off.
look::Settings look_settings(const DaemonConfig& config);

}  // namespace clusterctl::daemon
