#include "cli/commands/backup/restore_source.h"

#include "base/ids.h"
#include "base/time.h"
#include "cli/cells.h"
#include "cli/session.h"
#include "cli/table.h"

namespace clusterctl::cli {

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
  Json all = Json::array();
  Table table({"ID", "MADE"});
  for (const std::string& id : stored_.ids) {
    all.push_back({{"id", id}, {"time", format_time(ulid_time(id).value_or(Time{}))}});
    table.add_cells({id, time_cell(all.back()["time"], session.today())});
  }
  if (session.structured()) return session.data(all);
  if (!session.names_only()) return session.terminal.out(session.rendered(table));
  for (const std::string& id : stored_.ids) session.line(id);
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
  request.archive = scratch_ / (*id + std::string(backup::kControllerEnding));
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
