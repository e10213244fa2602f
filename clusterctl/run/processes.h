// Functions that find and kill the processes of a run through /proc. Any thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"

namespace clusterctl::run {

std::vector<pid_t> children_of(pid_t parent);

// The arguments end with zero bytes. It is empty if the process has ended.
std::string command_line_of(pid_t pid);

// Returns the name of the socket in `control_dir` that this ssh master serves, or "" if it is none.
std::string socket_of_master(pid_t pid, const fs::path& control_dir);
// Returns all masters of that folder, each with the name of its socket.
std::vector<std::pair<pid_t, std::string>> masters_of(const fs::path& control_dir);

// Returns the local processes of a run: those with CLUSTERCTL_RUN_DIR=<child_dir> in their
// environment, and the ssh masters whose title names a socket in `control_dir` (ssh overwrites its
// environment with its title).
std::vector<pid_t> processes_of_run(const fs::path& child_dir, const fs::path& control_dir);

// Ends the processes that a killed shim left behind: SIGTERM first, SIGKILL after `grace`. Returns
// how many there were.
size_t end_leftovers(const fs::path& child_dir, const fs::path& control_dir,
                     std::chrono::milliseconds grace);

}  // namespace clusterctl::run
