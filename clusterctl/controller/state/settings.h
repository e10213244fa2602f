// The settings that the daemon's configuration gives to the controller.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/files.h"
#include "fleet/snapshot.h"
#include "job/environment.h"
#include "look/settings.h"

namespace clusterctl::controller {

struct Settings {
  // Initial values for a new cluster. Later changes go through ClusterSettings.
  std::string cluster_name = "default";
  std::string accept_policy = "always";

  int max_parallel_runs = 2;  // urgent jobs (job/locks.h) do not count
  size_t keep_jobs = 500;     // number of ended jobs that are kept, with their logs
  std::chrono::days keep_audit{400};
  job::RunDefaults run_defaults;
  look::Settings looks;
  fleet::OwnHost own_host;  // the machine that the daemon runs on; empty if unknown
  // It lets a standby take the lead soon, and returns false if none is ready. Only a group has it.
  std::function<bool()> step_down = {};
  // The public key of ssh.private_key at the start, as one line ("ssh-ed25519 AAAA…"). May be
  // empty. A rotation replaces this key, so ssh_keys.h says which keys are in use.
  std::string ssh_public_key;
  bool ssh_key_is_own = false;  // It is not the operator's, so a rotation may remove it.
  // The fingerprint of the API's certificate authority as 64 hex digits; empty if it has none.
  std::string ca_fingerprint;
  std::chrono::milliseconds store_retry{1000};  // delay after the store has refused a step
  // This is the first start after a restore, which pauses all unfinished jobs.
  bool restored = false;
  // This start follows the leadership of another controller, or one that this controller has lost.
  // It raises the term, and the jobs that were in the middle of a run are interrupted and resumed.
  bool takeover = false;
  // The state is a trial copy of a backup: no job runs and every change is refused.
  bool trial = false;
  bool has_guards_playbook = false;  // A site's own playbooks may lack guards.yml.
  std::string version;               // of this program
  fs::path backups_dir;              // the folder for backups of the cluster's data
  std::string run_path;              // the PATH of playbook runs
  // Returns the secret keys that follow from the sealing keys, the one in use first. There are none
  // while the store is not sealed.
  std::function<std::vector<std::string>()> archive_keys = {};
  fs::path site_dir;  // the folder of the site's own steps; empty if there is no configuration file
  // Says why Ansible cannot load the site's file for a stage. It may take seconds.
  std::function<std::optional<Problem>(std::string_view stage)> check_site_steps = {};
};

}  // namespace clusterctl::controller
