#include "cli/commands/backup/restore_source.h"

#include <format>

#include "backup/set_index.h"
#include "base/ids.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/cells.h"
#include "cli/commands/backup/commands.h"
#include "cli/session.h"
#include "cli/table.h"
#include "cli/text.h"

namespace clusterctl::cli {

std::string time_of_backup(const std::string& id) {
  return format_time(ulid_time(id).value_or(Time{}));
}

void RestoreSource::add_to(Options& options) {
  options.flag("--list", list_, "show the backups at that place, and restore nothing");
  options.value("--backup", "ID", wanted_, "the backup at that place; default: the newest");
  options.flag("--controller-only", controller_only_,
               "do not fetch the cluster's backup that belongs to it");
  s3_.add_to(options);
}

bool RestoreSource::has_options() const {
  return list_ || controller_only_ || !wanted_.empty() || s3_.given();
}

Status RestoreSource::open(Session& session, const std::string& url) {
  auto settings = s3_.read(session);
  if (!settings) return fail(settings.error());
  settings->url = url_ = url;
  auto there = backup::open_destination(std::move(*settings));
  if (!there) return fail(there.error());
  there_ = std::move(*there);
  auto stored = backup::find_stored_backups(*there_, url_);
  if (!stored) return fail(stored.error());
  stored_ = std::move(*stored);
  return {};
}

void RestoreSource::list(Session& session) const {
  if (session.names_only() && !session.structured()) {
    for (const std::string& id : stored_.ids) session.line(id);
    return;
  }
  Json all = Json::array();
  Table table({"ID", "MADE", "CLUSTER-DATA"});
  for (const std::string& id : stored_.ids) {
    const backup::StoredData data = backup::stored_data_of(*there_, stored_, id);
    all.push_back({{"id", id},
                   {"time", time_of_backup(id)},
                   {"cluster_data", data.state},
                   {"cluster_backups", data.ids}});
    std::vector<std::string> ages;
    ages.reserve(data.ids.size());
    for (const std::string& one : data.ids)
      ages.push_back(relative_time(time_of_backup(one), session.today()));
    table.add_cells({id, time_cell(time_of_backup(id), session.today()),
                     data.state == "present" ? TableCell(join(data.ids, ","), join(ages, ", "))
                                             : TableCell(data.state)});
  }
  if (session.structured()) return session.data(all);
  session.terminal.out(session.rendered(table));
}

void RestoreSource::warn_of_newer_data(Session& session, const backup::Restored& restored) const {
  const std::vector<std::string> ids = backup::ids_in(stored_.listing, backup::kClusterEnding);
  if (ids.empty() || controller_only_) return;
  for (const backup::ClusterArchive& archive : restored.fetched) {
    if (archive.file == backup::cluster_file_of(ids.front())) return;
  }
  session.note(
      std::format("warning: that place has newer data of the cluster, of {}, which may be damaged; "
                  "after a real restore, "
                  "`clusterctl cluster backups retrieve {}` fetches it",
                  short_time(time_of_backup(ids.front())), ids.front()));
}

Status RestoreSource::prepare(backup::RestoreRequest& request) {
  const auto id = backup::choose_stored_backup(stored_, wanted_);
  if (!id) return fail(id.error());
  std::error_code ec;
  const fs::path folder = fs::temp_directory_path(ec);
  const auto scratch = temporary_.scratch(ec ? "/tmp" : folder);
  if (!scratch) return fail(scratch.error());
  scratch_ = *scratch;
  const auto fetch = [this](const std::string& name, const fs::path& file) {
    return there_->get(stored_.folder + name, file);
  };
  if (!controller_only_) request.fetch = fetch;
  request.archive = scratch_ / backup::controller_file_of(*id);
  return fetch(request.archive.filename(), request.archive);
}

void RestoreSource::explain(Error& error) const {
  if (scratch_.empty()) return;
  const std::string temporary = scratch_.string() + "/";
  for (std::string* words : {&error.message, &error.hint}) {
    const size_t at = words->find(temporary);
    if (at == std::string::npos) continue;
    words->replace(at, temporary.size(), url_ + (url_.ends_with('/') ? "" : "/") + stored_.folder);
    if (error.reason == "damaged") error.hint = "choose an older one with --list and --backup";
  }
}

}  // namespace clusterctl::cli
