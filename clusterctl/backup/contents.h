// The members of a backup and the files that they come from. Any thread.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/files.h"
#include "base/json.h"

namespace clusterctl::backup {

inline constexpr int kFormat = 1;
inline constexpr const char* kManifest = "clusterctl-backup.json";  // the first member
inline constexpr const char* kConfigMember = "clusterctl.yml";
inline constexpr const char* kSealingMember = "keys/sealing-key";
inline constexpr const char* kSiteMember = "site";  // a folder
inline constexpr const char* kStoreFile = "clusterctl.db";

// These entries of the state directory are saved whole, below "state/".
inline constexpr std::array kStateEntries{"pki", "api-pki", "token", "notifications.json"};
// Only the logs of a run are saved. Without its other files, a restored daemon takes the run as
// interrupted: it can neither start it nor find the processes of the original.
inline constexpr std::array kRunFiles{"output.log", "events.jsonl"};
// ssh looks for files with these suffixes beside a private key.
inline constexpr std::array kKeySuffixes{".pub", "-cert.pub"};

// A key, token or certificate that the configuration names. Its member is "keys/<setting>".
struct NamedFile {
  std::string setting;  // "ssh.private_key"
  Json::json_pointer pointer;
  fs::path path;
};
std::vector<NamedFile> named_files(const Json& config);

// Returns an object, also for an empty text. The daemon checks the settings.
Result<Json> parse_config(std::string_view text, const fs::path& file);

// True if a backup may have a member of this name. Such a name cannot leave its folder.
bool is_member_name(const std::string& name);

// Returns `path` relative to `folder`, or an empty path if it does not lie below it.
fs::path path_below(const fs::path& folder, const fs::path& path);

}  // namespace clusterctl::backup
