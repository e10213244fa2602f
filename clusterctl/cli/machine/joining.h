// A journal of the changes that a join makes to this machine, used to undo an interrupted join.
// It is written to /etc/clusterctl/joining.json (mode 0600) before the first change. If the process
// dies, even by kill -9, the next `cluster join`, `cluster leave` or `cluster init` rolls the
// changes back. Single-threaded; MachineLock excludes other processes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "cli/machine/management.h"

namespace clusterctl::cli {

struct Joining {
  std::string attempt;  // attempt id; a completed join also records it in joined.json
  std::string server;   // URL of the controller
  Preparation preparation;
};

// A lock held during a join or leave, because two at once would undo each other's work. It leaves
// no file behind.
class MachineLock {
 public:
  // Fails with kConflict if another process holds the lock.
  static Result<MachineLock> acquire(const fs::path& root);

 private:
  explicit MachineLock(Fd fd) : fd_(std::move(fd)) {}
  Fd fd_;
};

// Writes the journal and runs the steps, undoing them if one fails. Returns the attempt id.
Result<std::string> begin_joining(const std::string& server, const Preparation& preparation);
// Deletes the journal, which makes the changes permanent.
Status finish_joining(const fs::path& root);
// Undoes the steps and deletes the journal. If that fails, the journal stays and the error says how
// to finish the cleanup.
Status abandon_joining(const Preparation& preparation);

// Returns the journal of an interrupted join, if any. If joined.json shows that the join completed,
// the journal is deleted instead.
Result<std::optional<Joining>> find_leftover(const fs::path& root);
// Rolls back an interrupted join. Returns a one-line description, or "" if there was none.
Result<std::string> undo_leftover(const fs::path& root);

}  // namespace clusterctl::cli
