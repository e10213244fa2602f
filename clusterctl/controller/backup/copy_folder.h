// The cluster's folder at the destination: which sets it holds, and whether their files are intact.
// Its calls take long, so the caller must not hold an Edit. One thread at a time may use an object.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "backup/destination.h"
#include "backup/set_index.h"
#include "controller/state/core.h"
#include "fleet/backup/volumes.h"

namespace clusterctl::controller {

// The record must stay small. A set that it has forgotten stays at the destination.
inline constexpr size_t kMostRememberedSets = 2100;

struct SetFile {
  std::string id, name;
  std::string sha256;  // empty if an earlier release has not noted it
  fs::path local;      // It may be gone or damaged.
};
// Returns the archives of a set, with the controller's last.
std::vector<SetFile> archives_of_set(const Core& core, const fleet::BackupSet& set);
bool is_intact_here(const SetFile& file);

// Works like fleet::check_may_write, and says when the other controller has written.
Status check_may_copy(const fleet::BackupPolicy& policy);

class CopyFolder {
 public:
  CopyFolder(const Core& core, backup::Destination& there, fleet::BackupDestination to)
      : core_(core), there_(there), to_(std::move(to)) {}

  // Lists the folder, and reads the indexes that `copy` lacks. The other calls need that.
  Status list(const fleet::CopyProgress& copy);
  // Brings `copy` into line with the listing. It contacts nobody, so an Edit may be held.
  void update(fleet::CopyProgress& copy) const;
  // Returns the ids of the sets, the newest first.
  std::vector<std::string> sets() const;
  const std::map<std::string, uint64_t>& files() const { return listing_.files; }

  // Reads the copy. It returns false if that is missing or differs.
  Result<bool> is_intact(const SetFile& file);
  Status put(const SetFile& file);
  // Writes the index of the set, unless it is there and right.
  Status put_index(const fleet::BackupSet& set, const std::string& writer);
  // Removes what a killed copy of this file has left, and with `whole` the file itself.
  Status remove(const std::string& file, bool whole);

 private:
  void learn_sets(fleet::CopyProgress& copy) const;

  const Core& core_;
  backup::Destination& there_;
  const fleet::BackupDestination to_;
  backup::Listing listing_;
  std::map<std::string, backup::SetIndex> indexes_;
};

}  // namespace clusterctl::controller
