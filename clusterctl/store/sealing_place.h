// Decides where the file with the sealing keys is, and whether the daemon may write it. Any thread.
#pragma once

#include <string>

#include "base/files.h"

namespace clusterctl::store {

// The name in LoadCredential= or LoadCredentialEncrypted= of the unit.
inline constexpr const char* kSealingCredential = "sealing-key";

struct SealingPlace {
  fs::path file;           // empty: there is none
  std::string fixed = {};  // why no key may be written there, as a clause; empty: it may
  bool credential = false;
  bool in_state_dir = false;  // Only a restore or the operator puts a key there.
};

// Returns sealing.key beside clusterctl.yml, and NAME.sealing.key beside any other NAME.yml.
fs::path sealing_file_beside(const fs::path& config_file);

// Returns the systemd credential if there is one, or else the file beside the configuration.
// `config_file` is empty if the daemon has none.
SealingPlace find_sealing_place(const fs::path& config_file, const fs::path& state_dir);

}  // namespace clusterctl::store
