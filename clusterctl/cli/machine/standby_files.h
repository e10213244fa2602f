// Writes the files of a controller that joins a group: configuration, keys and the group's folder.
// It replaces no file. The destructor removes all that is new, unless keep() was called.
// Single-threaded.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "backup/contents.h"
#include "backup/new_paths.h"
#include "base/json.h"
#include "cli/machine/controller_files.h"

namespace clusterctl::cli {

// Fails if the state directory belongs to a controller, and says what to move away.
Status check_no_controller(const ControllerSetup& setup);

// Returns the leader's configuration for a controller at `address` that has the paths of `setup`.
// `own_socket` says that the operator chose the socket. The files that it names lie beside the
// configuration, or in the state directory if they do on the leader.
Json standby_config(const Json& leader, const ControllerSetup& setup, const std::string& address,
                    bool own_socket);

class StandbyFiles {
 public:
  // A `setup` with a text has no configuration yet, and gets the leader's.
  StandbyFiles(ControllerSetup setup, std::string address, bool own_socket);
  ~StandbyFiles();
  StandbyFiles(const StandbyFiles&) = delete;
  StandbyFiles& operator=(const StandbyFiles&) = delete;

  // Writes what the leader answered to the join, and describes it in `done`.
  Status write(const Json& answer, std::vector<std::string>& done);
  void keep();

 private:
  Result<Json> settle_config(const Json& answer, std::vector<std::string>& done);
  Status place_named(const backup::NamedFile& file, const Json& contents);
  Status place(const fs::path& file, const std::string& content, mode_t mode);

  const ControllerSetup setup_;
  const std::string address_;
  const bool own_socket_;
  const std::set<fs::path> state_before_;
  backup::NewPaths created_;
  bool kept_ = false;
};

}  // namespace clusterctl::cli
