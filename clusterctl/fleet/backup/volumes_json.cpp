// Converts the catalog of the volumes' backups. A run's list has the form of the record.
#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/backup/volume_retention.h"
#include "fleet/backup/volumes.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

constexpr size_t kMostVolumeBackups = 10000, kLongestVolumeText = 600;
constexpr int64_t kLatestVolumeBackup = int64_t{1} << 33;

using BackupsByKey = std::map<std::string, const VolumeBackup*>;

// A node has named the volumes, and the names end up in messages and commands.
void tidy_volume_backup(const BackupsByKey& before, VolumeBackup& backup) {
  for (std::string* text : {&backup.id, &backup.node, &backup.cause}) *text = volume_text(*text);
  for (SavedVolume& volume : backup.volumes) volume.source = volume_text(volume.source);
  std::erase_if(backup.services, [](const std::string& name) { return !is_workload_name(name); });
  const auto old = before.find(backup.key());
  backup.missing = false;
  backup.damaged = old != before.end() && old->second->damaged;
  backup.lacks = old == before.end() ? decltype(backup.lacks)() : old->second->lacks;
}

std::string loss_of(const std::vector<const VolumeBackup*>& lost) {
  if (lost.empty()) return "";
  return std::format("{} {} gone from the destination, from {} back to {}",
                     describe_volume_backups(lost), lost.size() == 1 ? "is" : "are",
                     minute_of(*lost.front()), minute_of(*lost.back()));
}

// A backup that has left the list stays in it as missing, unless its time had come.
void keep_vanished_backups(BackupsByKey vanished, const VolumeCatalog& before,
                           const BackupPolicy& policy, const VolumeRun& run, VolumeCatalog& out) {
  const int64_t oldest = out.backups.size() < kMostVolumeBackups ? 0 : out.backups.back().seconds;
  for (const VolumeBackup& backup : out.backups) vanished.erase(backup.key());
  std::erase_if(vanished, [&](const auto& entry) {
    return run.removed.contains(entry.first) || !entry.second->read_back ||
           entry.second->seconds <= oldest;
  });
  if (vanished.empty()) return;
  for (const auto& [key, backup] : vanished) out.backups.push_back(*backup);
  std::ranges::stable_sort(out.backups, std::greater(), &VolumeBackup::seconds);
  const std::set<std::string> expired = expired_volume_backups(out, policy);
  std::erase_if(out.backups, [&](const VolumeBackup& backup) {
    const std::string key = backup.key();
    return vanished.contains(key) && expired.contains(key);
  });
  std::vector<const VolumeBackup*> lost;
  for (VolumeBackup& backup : out.backups) {
    if (run.overlapped || !vanished.contains(backup.key())) continue;
    if (!backup.missing || contains(before.absent, backup.repository)) lost.push_back(&backup);
    backup.missing = true;
  }
  out.failure = loss_of(lost);
}

void take_checks(const Json& listed, VolumeCatalog& catalog) {
  std::map<std::string, bool> intact;
  for (const Json& one : listed.value("checked", Json::array())) {
    if (!one.is_object()) continue;
    VolumeBackup named;
    named.id = get_string(one, "id").value_or("");
    named.node = get_string(one, "node").value_or("");
    named.services = get_strings(one, "services").value_or(named.services);
    intact[named.key()] = get_bool(one, "intact").value_or(false);
  }
  std::vector<const VolumeBackup*> damaged;
  for (VolumeBackup& backup : catalog.backups) {
    if (!intact.contains(backup.key())) continue;
    backup.damaged = !intact[backup.key()];
    if (backup.damaged) damaged.push_back(&backup);
  }
  if (damaged.empty()) return;
  catalog.failure += std::format("{}{} cannot be read", catalog.failure.empty() ? "" : "; ",
                                 describe_volume_backups(damaged));
}

void take_volume_result(VolumeCatalog& catalog, const std::string& name, const Json& result,
                        bool is_named) {
  const auto text = [](const Json& object, const char* key) {
    return get_string(object, key).value_or("");
  };
  const Json problem = get_object(result, "problem").value_or(Json::object());
  const std::string lacks = volume_text(text(result, "lacks"));
  for (VolumeBackup& backup : catalog.backups) {
    if (!lacks.empty() && backup.id == catalog.job && contains(backup.services, name))
      backup.lacks[name] = lacks;
  }
  if (get_bool(result, "saved").value_or(false)) {
    VolumeService saved;
    saved.backup = catalog.job;
    saved.every = catalog.services[name].every;
    catalog.services[name] = saved;
  } else if (!problem.empty()) {
    note_volume_problem(catalog.services[name], catalog.job, text(problem, "message"),
                        text(problem, "hint"));
  } else if (is_named) {
    const std::string why = text(result, "left_out");
    note_volume_problem(catalog.services[name], catalog.job,
                        why.empty() ? "it has no volumes to back up" : "it is left out: " + why,
                        "`clusterctl cluster backup --plan` shows what a backup takes");
  } else {
    catalog.services.erase(name);
  }
}

void take_volume_results(Json results, const VolumeRun& run, VolumeCatalog& out) {
  for (const std::string& name : run.named) results.emplace(name, Json::object());
  std::erase_if(out.services, [&](const auto& entry) {
    return run.named.empty() && !results.contains(entry.first) &&
           !contains(run.not_due, entry.first);
  });
  for (const auto& [name, result] : results.items()) {
    if (is_workload_name(name) && result.is_object())
      take_volume_result(out, name, result, contains(run.named, name));
  }
}

}  // namespace

std::string volume_text(const std::string& text) {
  return truncate_utf8(one_line(text), kLongestVolumeText);
}

static void convert(JsonFields& f, SavedVolume& volume) {
  f.required("kind", volume.kind);
  f.required("source", volume.source);
  f.required("bytes", volume.bytes).at_least(0);
  f.required("data", volume.data);
  f.unless_empty("generation", volume.generation);
}

static void convert(JsonFields& f, VolumeBackup& backup) {
  f.required("id", backup.id).not_empty();
  f.required("time", backup.seconds)
      .must_be(backup.seconds >= 0 && backup.seconds < kLatestVolumeBackup, "a time");
  f.required("node", backup.node);
  f.required("services", backup.services);
  f.required("repository", backup.repository);
  f.required("read_back", backup.read_back);
  f.required("bytes", backup.bytes).at_least(0);
  f.required("paused_ms", backup.paused_ms).at_least(0);
  f.required("volumes", backup.volumes);
  f.unless_empty("damaged", backup.damaged);
  f.unless_empty("missing", backup.missing);
  f.unless_empty("cause", backup.cause);
  f.unless_empty("lacks", backup.lacks);
}

static void convert(JsonFields& f, VolumeService& service) {
  f.required("backup", service.backup);
  f.unless_empty("problem", service.problem);
  f.unless_empty("hint", service.hint);
  f.unless_empty("job", service.job);
  f.unless_empty("tries", service.tries).at_least(0);
  f.unless_empty("tried", service.tried);
  f.unless_empty("every", service.every).at_least(1);
}

static void listed_volume_fields(JsonFields& f, VolumeCatalog& catalog) {
  f.required("repositories", catalog.repositories);
  f.required("backups", catalog.backups);
}

void convert(JsonFields& f, VolumeCatalog& catalog) {
  listed_volume_fields(f, catalog);
  f.required("job", catalog.job);
  f.required("services", catalog.services);
  f.unless_empty("failure", catalog.failure);
  f.unless_empty("absent", catalog.absent);
  f.unless_empty("unread", catalog.unread);
  f.unless_empty("stale", catalog.stale);
}

void note_volume_problem(VolumeService& service, const std::string& job, const std::string& problem,
                         const std::string& hint) {
  service.job = job;
  service.problem = problem.empty() ? "its backup has failed" : volume_text(problem);
  service.hint = volume_text(hint);
}

Result<VolumeCatalog> catalog_after(const VolumeCatalog& before, const BackupPolicy& policy,
                                    const Json& listed, const VolumeRun& run) {
  VolumeCatalog out;
  out.job = run.job;
  out.services = before.services;
  out.stale = run.overlapped;
  if (auto ok = read_record(listed, [&](JsonFields& f) { listed_volume_fields(f, out); }); !ok)
    return fail(ok.error());
  std::ranges::stable_sort(out.backups, std::greater(), &VolumeBackup::seconds);
  out.backups.resize(std::min(out.backups.size(), kMostVolumeBackups));
  BackupsByKey known;
  for (const VolumeBackup& backup : before.backups) known[backup.key()] = &backup;
  for (VolumeBackup& backup : out.backups) tidy_volume_backup(known, backup);
  keep_vanished_backups(std::move(known), before, policy, run, out);
  take_checks(listed, out);
  if (listed.contains("services"))
    take_volume_results(get_object(listed, "services").value_or(Json::object()), run, out);
  const std::string present = out.repositories.empty() ? "" : out.repositories.back();
  std::erase_if(out.repositories, [&](const std::string& name) {
    return name != present && std::ranges::count(out.backups, name, &VolumeBackup::repository) == 0;
  });
  return out;
}

std::string note_absent_repositories(VolumeCatalog& catalog, std::vector<std::string> absent) {
  std::vector<const VolumeBackup*> lost;
  for (VolumeBackup& backup : catalog.backups) {
    if (backup.missing || !contains(absent, backup.repository)) continue;
    backup.missing = true;
    lost.push_back(&backup);
  }
  const auto is_back = [&](const std::string& name) { return !contains(absent, name); };
  catalog.stale = catalog.stale || std::ranges::any_of(catalog.absent, is_back);
  catalog.absent = std::move(absent);
  return loss_of(lost);
}

Json volume_backup_view(const VolumeBackup& backup) {
  Json out = encode_view(backup);
  out["key"] = backup.key().substr(0, 200);
  out["time"] = format_time(backup.time());
  out["state"] = backup.missing     ? "missing"
                 : backup.damaged   ? "damaged"
                 : backup.read_back ? "verified"
                                    : "unchecked";
  out["cause"] = backup.cause;
  out["lacks"] = backup.lacks;
  for (Json& volume : out["volumes"]) volume.erase("generation");
  for (const char* key : {"read_back", "damaged", "missing"}) out.erase(key);
  return out;
}

}  // namespace clusterctl::fleet
