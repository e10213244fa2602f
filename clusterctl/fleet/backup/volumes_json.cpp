// Converts the catalog of the volumes' backups. A run's list has the form of the record.
#include <algorithm>

#include "base/json_fields.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/backup/volumes.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

constexpr size_t kMostVolumeBackups = 5000, kLongestVolumeText = 600;
constexpr int64_t kLatestVolumeBackup = int64_t{1} << 33;

std::string volume_text(const std::string& text) {
  return truncate_utf8(one_line(text), kLongestVolumeText);
}

// A node has named the volumes, and the names end up in messages and commands.
void tidy_volume_backup(const VolumeCatalog& before, VolumeBackup& backup) {
  for (std::string* text : {&backup.id, &backup.node}) *text = volume_text(*text);
  for (SavedVolume& volume : backup.volumes) volume.source = volume_text(volume.source);
  std::erase_if(backup.services, [](const std::string& name) { return !is_workload_name(name); });
  backup.damaged = std::ranges::any_of(before.backups, [&](const VolumeBackup& old) {
    return old.damaged && old.id == backup.id && old.node == backup.node &&
           old.services == backup.services;
  });
}

void take_volume_result(VolumeCatalog& catalog, const std::string& name, const Json& result,
                        bool is_named) {
  const auto text = [](const Json& object, const char* key) {
    return get_string(object, key).value_or("");
  };
  const Json problem = get_object(result, "problem").value_or(Json::object());
  if (get_bool(result, "saved").value_or(false)) {
    catalog.services[name] = {};
    catalog.services[name].backup = catalog.job;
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

}  // namespace

static void convert(JsonFields& f, SavedVolume& volume) {
  f.required("kind", volume.kind);
  f.required("source", volume.source);
  f.required("bytes", volume.bytes).at_least(0);
  f.required("data", volume.data);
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
}

static void convert(JsonFields& f, VolumeService& service) {
  f.required("backup", service.backup);
  f.unless_empty("problem", service.problem);
  f.unless_empty("hint", service.hint);
  f.unless_empty("job", service.job);
  f.unless_empty("tries", service.tries).at_least(0);
  f.unless_empty("tried", service.tried);
}

static void listed_volume_fields(JsonFields& f, VolumeCatalog& catalog) {
  f.required("repositories", catalog.repositories);
  f.required("backups", catalog.backups);
}

void convert(JsonFields& f, VolumeCatalog& catalog) {
  listed_volume_fields(f, catalog);
  f.required("job", catalog.job);
  f.required("services", catalog.services);
}

void note_volume_problem(VolumeService& service, const std::string& job, const std::string& problem,
                         const std::string& hint) {
  service.job = job;
  service.problem = problem.empty() ? "its backup has failed" : volume_text(problem);
  service.hint = volume_text(hint);
}

Result<VolumeCatalog> catalog_after(const VolumeCatalog& before, const Json& listed,
                                    const std::string& job, const std::vector<std::string>& named) {
  VolumeCatalog out{job, {}, {}, before.services};
  if (auto ok = read_record(listed, [&](JsonFields& f) { listed_volume_fields(f, out); }); !ok)
    return fail(ok.error());
  std::ranges::stable_sort(out.backups, std::greater(), &VolumeBackup::seconds);
  out.backups.resize(std::min(out.backups.size(), kMostVolumeBackups));
  for (VolumeBackup& backup : out.backups) tidy_volume_backup(before, backup);
  Json results = get_object(listed, "services").value_or(Json::object());
  for (const std::string& name : named) results.emplace(name, Json::object());
  if (named.empty())
    std::erase_if(out.services, [&](const auto& entry) { return !results.contains(entry.first); });
  for (const auto& [name, result] : results.items()) {
    if (is_workload_name(name) && result.is_object())
      take_volume_result(out, name, result, contains(named, name));
  }
  return out;
}

Json volume_backup_view(const VolumeBackup& backup) {
  Json out = encode_view(backup);
  out["key"] = join({backup.id, backup.node, join(backup.services, ",")}, ":").substr(0, 200);
  out["time"] = format_time(backup.time());
  out["state"] = backup.damaged ? "damaged" : backup.read_back ? "verified" : "unchecked";
  for (const char* key : {"read_back", "damaged"}) out.erase(key);
  return out;
}

}  // namespace clusterctl::fleet
