#include "backup/stored_backups.h"

#include <fmt/format.h>

#include "base/ids.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

std::vector<std::string> controller_backups_in(const Listing& listing) {
  std::vector<std::string> out;
  for (auto it = listing.files.rbegin(); it != listing.files.rend(); ++it) {
    if (!it->first.ends_with(kControllerEnding)) continue;
    std::string id = it->first.substr(0, it->first.size() - kControllerEnding.size());
    if (ulid_time(id)) out.push_back(std::move(id));
  }
  return out;
}

// A cluster's folder is NAME-ID. Others are not entered, since they may be large or closed.
bool could_be_cluster_folder(const std::string& name) {
  constexpr size_t kClusterIdSize = 12;
  const size_t dash = name.rfind('-');
  return dash != std::string::npos && name.size() - dash - 1 == kClusterIdSize;
}

}  // namespace

Result<StoredBackups> find_stored_backups(Destination& there, const std::string& url) {
  const auto top = there.list("");
  if (!top) return fail(top.error());
  StoredBackups out{"", controller_backups_in(*top)};
  std::vector<std::string> places;
  if (!out.ids.empty()) return out;
  for (const std::string& folder : top->folders) {
    if (!could_be_cluster_folder(folder)) continue;
    const auto listing = there.list(folder);
    if (!listing) return fail(listing.error());
    std::vector<std::string> ids = controller_backups_in(*listing);
    if (ids.empty()) continue;
    out = {folder + "/", std::move(ids)};
    places.push_back(url + (url.ends_with('/') ? "" : "/") + folder);
  }
  if (places.size() == 1) return out;
  if (places.empty()) {
    return fail(Code::kNotFound, "no_such_backup", url + " holds no backup of a controller",
                "name the place that `cluster backup-policy --to` had, and mount a folder first");
  }
  return fail(Code::kInvalid, "ambiguous",
              fmt::format("{} holds the backups of {} clusters", url, places.size()),
              "name one of them: " + join(places, " "));
}

Result<std::string> choose_stored_backup(const StoredBackups& stored, const std::string& ref) {
  if (ref.empty() || ref == "latest") return stored.ids.front();
  std::vector<std::string> matches;
  for (const std::string& id : stored.ids) {
    if (id.starts_with(ref)) matches.push_back(id);
  }
  if (matches.size() == 1) return matches.front();
  return fail(matches.empty() ? Code::kNotFound : Code::kInvalid,
              matches.empty() ? "no_such_backup" : "ambiguous",
              fmt::format("\"{}\" matches {} backups of the controller",
                          truncate_utf8(one_line(ref), 80), matches.size()),
              "--list shows them");
}

}  // namespace clusterctl::backup
