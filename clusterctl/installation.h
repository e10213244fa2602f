// What the daemon finds on its machine: its own program, playbooks, Ansible, what `cluster init`
// has left; and whether it can be used. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "daemon_config.h"
#include "run/playbook_copies.h"

namespace clusterctl {

fs::path self_path();

// Beside a build tree's binary, else where the package puts them.
fs::path default_playbooks();

// Returns the keeper of the jobs' copies of the playbooks, or null when jobs read the originals.
// Writes nothing.
Result<std::shared_ptr<run::PlaybookCopies>> playbook_copies(const DaemonConfig& config);

// Returns the folder with the packages for machines that join. Empty: there is none.
fs::path offered_packages(const DaemonConfig& config);

// "ansible-core 2.14.18", or an Error that says what to install.
Result<std::string> ansible_version(const DaemonConfig& config);

// Reasons why runs will fail, or may. `version`: the answer of ansible_version().
std::vector<std::string> ansible_warnings(const DaemonConfig& config,
                                          const Result<std::string>& version);

// False if the operator has named one Python for all nodes, in ansible.cfg or in `ansible.env`.
bool ansible_looks_for_python(const DaemonConfig& config);

// Key of SSH and program of Ansible, as far as they are configured.
Status check_programs(const DaemonConfig& config);

// Files and folders with the daemon's own secrets: no variable brings them to a node.
std::vector<fs::path> own_files(const DaemonConfig& config);

// Whoever can write there can have anything run on every node.
Status check_state_dir(const fs::path& dir);

// What `cluster init` wants of a cluster that begins here, if none is here yet.
fs::path new_cluster_file(const fs::path& state_dir);
Result<std::string> first_policy(const fs::path& state_dir);

}  // namespace clusterctl
