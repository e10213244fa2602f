// The logs of runs and the cluster's backups, which a leader offers to its standbys.
// They are too large for etcd. The offer also lists the files that variables name. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::lead {

inline constexpr size_t kPieceBytes = 4 << 20;

struct Folders {
  fs::path runs, backups;
};

struct OfferedFile {
  std::string name;      // "runs/ID/output.log", "runs/ID/events.jsonl" or "backups/FILE"
  uint64_t bytes = 0;    // 0 for a backup that has a record, and whose file the leader lacks
  int64_t modified = 0;  // in nanoseconds
};

// A file of the control host that a variable names. It is the operator's, so it is not copied.
struct NamedFile {
  std::string shown;  // such as "/etc/ucp.lic (ucp_license_file)"; it never holds a secret
  std::string path;
  int64_t bytes = -1;  // -1 for a folder
};

struct Offer {
  std::vector<OfferedFile> files;
  std::vector<NamedFile> named;
};
Json to_json(const Offer& offer);
Offer offer_from(const Json& json);

// Returns where an offered file lies, or an empty path for any other name.
fs::path place_of(const Folders& folders, const std::string& name);
// These add what exists on this machine. `path` may hold "{version}", which stands for any text.
void offer_run(Offer& offer, const Folders& folders, const std::string& run_id);
void offer_backup(Offer& offer, const Folders& folders, const std::string& file);
void offer_named(Offer& offer, const std::string& variable, const std::string& path, bool secret);

// Returns up to kPieceBytes of an offered file.
Result<std::string> read_piece(const Folders& folders, const std::string& name, int64_t offset);
// Returns the named files that are missing on this machine or have another size.
std::vector<std::string> lacking(const std::vector<NamedFile>& named);

}  // namespace clusterctl::lead
