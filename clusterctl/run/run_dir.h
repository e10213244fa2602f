// The layout of a run directory and the formats of its run.json and exit.json.
// See docs/dev/run-contract.md, section 5. Any thread and any process.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "run/runs.h"

namespace clusterctl::run {

bool path_exists(const fs::path& path);
// Creates a private folder. Accepts an existing one only if it is ours and private.
Status make_private_dir(const fs::path& path);

struct RunDir {
  fs::path path;

  fs::path run_json() const { return path / "run.json"; }
  fs::path inventory() const { return path / "inventory.json"; }
  fs::path vars() const { return path / "vars.json"; }  // runs of earlier versions have it
  // Ansible reads the folder with this name beside an inventory.
  fs::path group_vars() const { return path / "group_vars"; }
  fs::path known_hosts() const { return path / "known_hosts"; }
  fs::path secrets() const { return path / "secrets.json"; }
  fs::path lock() const { return path / "lock"; }
  fs::path started() const { return path / "started"; }
  fs::path events() const { return path / "events.jsonl"; }
  fs::path output() const { return path / "output.log"; }
  fs::path cancel() const { return path / "cancel"; }
  fs::path exit() const { return path / "exit.json"; }
  fs::path exit_reserve() const { return path / ".exit.json"; }
  fs::path temporary() const { return path / "tmp"; }
  // The playbook's CLUSTERCTL_RUN_DIR. In it, `events.jsonl` is a pipe to the shim and `cancel` is
  // a link to the run's cancel file.
  fs::path child() const { return path / "child"; }
  // An Ansible that is started ahead waits on this pipe, and then reads the inventory by this link.
  fs::path turn() const { return child() / "turn"; }
  fs::path held_inventory() const { return child() / "inventory.json"; }
};

// The content of run.json, from which the shim starts the run.
struct RunRecord {
  std::string id, job, stage, playbook, created;
  std::vector<std::string> argv;
  std::map<std::string, std::string> env;
  fs::path control_dir;  // for ssh's control sockets; a short path outside the run directory
  std::chrono::milliseconds kill_after{10000};
  size_t max_log_bytes = 256 << 20;
  fs::path lease_file = {};
  bool shares_connections = false;  // The control folder belongs to the job (connections.h).
};
Status write_run_record(const RunDir& dir, const RunRecord& record);
Result<RunRecord> read_run_record(const RunDir& dir);

// Gives the run these variables of `all`. Runs with the same text share one file.
Status link_shared_vars(const RunDir& dir, const std::string& text);

std::string exit_text(const Exit& exit);
Result<Exit> read_exit(const RunDir& dir);

// Derives the run's state from its files and its lock alone.
RunState read_state(const RunDir& dir);

// Removes the inventory, variables, secrets, temporary files and control sockets, which only an
// active run needs. Missing files are ignored.
Status remove_temporaries(const RunDir& dir, const RunRecord& record);

}  // namespace clusterctl::run
