#include "controller/backup/volume_passwords.h"

#include "base/ids.h"
#include "base/strings.h"
#include "controller/backup/copies.h"
#include "fleet/backup/keys.h"
#include "fleet/backup/volumes.h"

namespace clusterctl::controller {
namespace {

// Each line is a password, and then the name of its key once that has been noted.
std::vector<std::string> password_lines(const State& state) {
  const auto secret = state.secrets.find(fleet::kVolumeSecret);
  return split(secret == state.secrets.end() ? "" : plain_text(secret->second), '\n', true);
}

}  // namespace

std::vector<std::string> volume_passwords(const State& state) {
  std::vector<std::string> out = password_lines(state);
  for (std::string& line : out) line.resize(std::min(line.size(), line.find(' ')));
  return out;
}

Status renew_volume_password(Core& core) {
  Edit edit(core, Caller::daemon("backups"));
  const auto state = edit.state();
  const std::string key = fleet::present_backup_key(*state->fleet);
  std::vector<std::string> lines = password_lines(*state);
  if (lines.empty() || key.empty() || lines.back().ends_with(" " + key)) return {};
  if (!lines.back().contains(' ')) {
    const std::string& delivered = fleet::backups_of(*state->fleet).policy.copy.volume_key;
    lines.back() += " " + (delivered.empty() ? key : delivered);
  }
  if (!lines.back().ends_with(" " + key)) {
    lines.push_back(random_hex(32) + " " + key);
    edit.change.add_event("cluster.updated", "", "",
                          "the backups have a new key, so those of volumes get a new repository");
  }
  edit.change.secrets[fleet::kVolumeSecret] = Json(join(lines, "\n"));
  return edit.commit();
}

}  // namespace clusterctl::controller
