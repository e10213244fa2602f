#include "controller/backup/volume_hooks.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/name_lists.h"
#include "base/strings.h"
#include "controller/backup/copies.h"
#include "controller/backup/folder.h"
#include "fleet/backup/volumes.h"
#include "job/hooks/backup.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

constexpr const char* kVolumeStoreFile = "store.json";

fs::path volume_folder(const Core& core, const job::Job& job) {
  return backup_work_dir(core, job.id) / "volumes";
}

tl::unexpected<Error> volumes_failed(std::string message, std::string hint) {
  return fail(Code::kUnavailable, job::kVolumesFailed, std::move(message), std::move(hint));
}

Result<std::unique_ptr<backup::Destination>> open_for_volumes(const Core& core,
                                                              const State& state) {
  const fleet::BackupDestination& to = fleet::backups_of(*state.fleet).policy.to;
  return backup::open_destination(destination_settings(core, to, destination_secret(state)));
}

// `store` has the members that depend on the stage. Returns the run's variables.
Result<Json> write_volume_store(const Core& core, const State& state, const job::Job& job,
                                Json store) {
  const fleet::BackupPolicy& policy = fleet::backups_of(*state.fleet).policy;
  const std::string password = volume_password(state);
  std::vector<std::string> repositories = fleet::volumes_of(*state.fleet).repositories;
  if (repositories.empty()) repositories = {fleet::volume_repository_name(password)};
  store.update(Json{{"v", 1},
                    {"url", policy.to.url},
                    {"folder", policy.to.folder},
                    {"region", policy.to.region},
                    {"access_key", policy.to.access_key},
                    {"secret_key", destination_secret(state)},
                    {"ca", policy.to.ca},
                    {"password", password},
                    {"repositories", repositories},
                    {"keep", policy.keep_copies.value_or(policy.keep)},
                    {"max_pause", policy.max_pause.count()},
                    {"id", job.id},
                    {"lock", (core.settings().backups_dir / ".volumes.lock").string()}});
  const fs::path folder = volume_folder(core, job);
  std::error_code ignored;
  fs::remove_all(folder, ignored);
  Status done = make_dirs(folder, 0700);
  if (done) done = create_file(folder / kVolumeStoreFile, dump_json(store), 0600);
  if (!done)
    return fail(Code::kUnavailable, "backup_failed", done.error().message,
                "check the disk of the state directory");
  return Json{{"clusterctl_volume_dir", folder.string()}};
}

Result<Json> read_volume_file(const fs::path& file) {
  return read_file(file).and_then(
      [&](const std::string& text) { return parse_json_object(text, file.filename().string()); });
}

Status commit_volume_catalog(Core& core, const job::Job& job) {
  const auto unreadable = [](const Error& why) {
    return volumes_failed("the run's list of the volumes' backups cannot be read: " + why.message,
                          "`clusterctl job logs` shows the run");
  };
  const auto store = read_volume_file(volume_folder(core, job) / kVolumeStoreFile);
  const auto listed = store ? read_volume_file(volume_folder(core, job) / "catalog.json") : store;
  if (!listed) return unreadable(listed.error());
  Edit edit(core, Caller::daemon("backups"));
  const auto snapshot = edit.fleet();
  if (get_string(*store, "url") != fleet::backups_of(*snapshot).policy.to.url)
    return volumes_failed("the destination was changed during the backup", "run the backup again");
  auto catalog =
      fleet::catalog_after(fleet::volumes_of(*snapshot), *listed, job.id, job.request.workloads);
  if (!catalog) return unreadable(catalog.error());
  std::vector<std::string> saved;
  for (const auto& [name, service] : catalog->services) {
    if (service.backup == job.id) saved.push_back(name);
  }
  if (!saved.empty()) {
    edit.change.add_event(
        "backup.made", "", job.id,
        fmt::format("the volumes of {} are backed up and read back", brief_names(saved)));
  }
  edit.change.volume_catalog = std::make_shared<fleet::VolumeCatalog>(std::move(*catalog));
  return edit.commit();
}

Status check_all_volumes_saved(const fleet::VolumeCatalog& catalog, const job::Job& job) {
  std::vector<std::string> names;
  for (const auto& [name, service] : catalog.services) {
    if (service.job == job.id) names.push_back(name);
  }
  if (names.empty()) return {};
  const fleet::VolumeService& first = catalog.services.at(names[0]);
  const bool is_one = names.size() == 1;
  const std::string next =
      is_one ? fmt::format("`clusterctl cluster backup --volumes-of {}` tries again", names[0])
             : "`clusterctl cluster backups ls --volumes` shows each cause";
  return volumes_failed(
      fmt::format("the volumes of {} are not backed up: {}{}", brief_names(names, 400),
                  is_one ? "" : names[0] + ": ", first.problem),
      first.hint.empty() ? next : first.hint + "; " + next);
}

// The run has listed nothing, so its error holds for each service that it was for.
void note_failed_volume_run(const job::Job& job, fleet::VolumeCatalog& catalog) {
  for (const std::string& name : job.request.workloads) catalog.services.try_emplace(name);
  for (auto& [name, service] : catalog.services) {
    if (job.request.workloads.empty() || contains(job.request.workloads, name))
      note_volume_problem(service, job.id, job.error, job.hint);
  }
}

void note_damaged_volumes(Edit& edit, const job::Job& job, fleet::VolumeCatalog& catalog) {
  for (fleet::VolumeBackup& backup : catalog.backups) {
    if (backup.id != job.request.volume_backup || backup.node != job.request.from ||
        !contains(backup.services, job.request.workloads.at(0)))
      continue;
    backup.damaged = true;
    edit.change.add_event("backup.damaged", "", job.id, job.error);
  }
}

}  // namespace

std::string volume_password(const State& state) {
  const auto secret = state.secrets.find(fleet::kVolumeSecret);
  return secret == state.secrets.end() ? "" : plain_text(secret->second);
}

Result<Json> prepare_volume_backup(Core& core, const job::Job& job, const job::StageStatus&) {
  const auto state = core.state();
  const fleet::BackupPolicy& policy = fleet::backups_of(*state->fleet).policy;
  if (!policy.volumes)
    return volumes_failed("the backups of volumes were turned off meanwhile", "");
  const Status ready =
      check_may_write(policy)
          .and_then([&] { return open_for_volumes(core, *state); })
          .and_then([&](const auto& there) { return there->make_folder(policy.to.folder); });
  if (!ready)
    return volumes_failed("no volume is backed up: " + ready.error().message, ready.error().hint);
  return write_volume_store(core, *state, job, Json::object());
}

Result<Json> prepare_volume_restore(Core& core, const job::Job& job,
                                    const job::StageStatus& stage) {
  const auto state = core.state();
  const plan::Request& request = job.request;
  Json restore{{"id", request.volume_backup}, {"node", request.from}, {"drill", request.drill}};
  const auto backup = fleet::find_volume_backup(*state->fleet, request.workloads.at(0),
                                                request.volume_backup, request.from);
  if (!backup) return fail(backup.error());
  restore["repository"] = (*backup)->repository;
  // A share that is not mounted gets a clear line, and one that hangs does not hang the run.
  if (type_of(stage.def).runs_beside) {
    const std::string& folder = fleet::backups_of(*state->fleet).policy.to.folder;
    const auto listing = open_for_volumes(core, *state).and_then([&](const auto& there) {
      return there->list(folder);
    });
    if (!listing) return fail(listing.error());
  }
  return write_volume_store(core, *state, job, Json{{"restore", std::move(restore)}});
}

Status close_volume_folder(Core& core, const job::Job& job, const job::StageStatus&) {
  std::error_code ignored;  // The end of the job tries again.
  fs::remove_all(volume_folder(core, job), ignored);
  return {};
}

Status store_volume_catalog(Core& core, const job::Job& job, const job::StageStatus& stage) {
  if (fleet::volumes_of(*core.fleet()).job != job.id) {
    if (auto done = commit_volume_catalog(core, job); !done) return done;
  }
  (void)close_volume_folder(core, job, stage);
  return check_all_volumes_saved(fleet::volumes_of(*core.fleet()), job);
}

void note_volume_results(Edit& edit, const job::Job& job) {
  if (!job::is_final(job.state) || !job::opens_repository(job)) return;
  const auto snapshot = edit.fleet();
  const fleet::VolumeCatalog& before = fleet::volumes_of(*snapshot);
  fleet::VolumeCatalog catalog = before;
  if (job::has_failed_only_in_volumes(job)) {
    edit.change.add_event("backup.failed", "", job.id, job.error);
    if (before.job != job.id) note_failed_volume_run(job, catalog);
  } else if (std::ranges::count(job.nodes, "backup_damaged", &job::NodeOutcome::code) > 0) {
    note_damaged_volumes(edit, job, catalog);
  }
  if (before.job == job.id || catalog.backups != before.backups) {
    auto& policy = edit.change.backup_policy;
    if (!policy) policy = fleet::backups_of(*snapshot).policy;
    ++policy->copy.asked;
  }
  if (catalog != before)
    edit.change.volume_catalog = std::make_shared<fleet::VolumeCatalog>(std::move(catalog));
}

}  // namespace clusterctl::controller
