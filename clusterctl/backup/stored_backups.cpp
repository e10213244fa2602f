#include "backup/stored_backups.h"

#include <algorithm>
#include <format>

#include "backup/set_index.h"
#include "base/ids.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::backup {
namespace {

std::string describe_newest_set(Destination& there, const StoredBackups& stored) {
  const std::string& id = stored.ids.front();
  return std::format("newest: {}Z; cluster's data: {}",
                     format_time(ulid_time(id).value_or(Time{})).substr(0, 16),
                     stored_data_of(there, stored, id).state);
}

// A cluster's folder is NAME-ID. Others are not entered, since they may be large or closed.
bool could_be_cluster_folder(const std::string& name) {
  constexpr size_t kClusterIdSize = 12;
  const size_t dash = name.rfind('-');
  return dash != std::string::npos && name.size() - dash - 1 == kClusterIdSize;
}

}  // namespace

StoredData stored_data_of(Destination& there, const StoredBackups& stored, const std::string& id) {
  const auto index =
      read_set_index(there, stored.folder, stored.listing, id).value_or(std::nullopt);
  if (!index) return {ids_in(stored.listing, kClusterEnding).empty() ? "none" : "unknown"};
  if (index->cluster_backups.empty()) return {"none"};
  const bool whole = std::ranges::all_of(index->cluster_backups, [&](const std::string& one) {
    return stored.listing.files.contains(cluster_file_of(one));
  });
  return {whole ? "present" : "missing", index->cluster_backups};
}

Result<StoredBackups> find_stored_backups(Destination& there, const std::string& url) {
  const auto top = there.list("");
  if (!top) return fail(top.error());
  StoredBackups out{"", ids_in(*top, kControllerEnding), *top};
  std::vector<std::string> places;
  if (!out.ids.empty()) return out;
  for (const std::string& folder : top->folders) {
    if (!could_be_cluster_folder(folder)) continue;
    const auto listing = there.list(folder);
    if (!listing) return fail(listing.error());
    std::vector<std::string> ids = ids_in(*listing, kControllerEnding);
    if (ids.empty()) continue;
    out = {folder + "/", std::move(ids), *listing};
    places.push_back(std::format("{}{}{} ({})", url, url.ends_with('/') ? "" : "/", folder,
                                 describe_newest_set(there, out)));
  }
  if (places.size() == 1) return out;
  if (places.empty()) {
    return fail(Code::kNotFound, "no_such_backup", url + " holds no backup of a controller",
                "name the place that `cluster backup-policy --to` had, and mount a folder first");
  }
  return fail(Code::kInvalid, "ambiguous",
              std::format("{} holds the backups of {} clusters", url, places.size()),
              "name one of them: " + join(places, ", "));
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
              std::format("\"{}\" matches {} backups of the controller",
                          truncate_utf8(one_line(ref), 80), matches.size()),
              "--list shows them");
}

}  // namespace clusterctl::backup
