// Converts backups and their policy to and from JSON. A manifest may come from anywhere.
#include <fmt/format.h>

#include <algorithm>

#include "base/names.h"
#include "base/strings.h"
#include "base/time.h"
#include "base/time_json.h"
#include "fleet/backup/backups.h"

namespace clusterctl::fleet {
namespace {

constexpr int kManifestFormat = 1;
constexpr size_t kMostSavedServices = 32, kMaxSavedFactBytes = 4096, kMaxSavedMemberBytes = 32768;
constexpr std::array<std::string_view, 4> kBackupCauses{"manual", "schedule", "upgrade",
                                                        "recovery"};
constexpr std::array<std::string_view, 4> kBackupStates{"ok", "unchecked", "damaged", "missing"};

std::string backup_text(const Json& object, std::string_view key) {
  return truncate_utf8(one_line(get_string(object, key).value_or("")), 500);
}

std::optional<Time> backup_time(const Json& object, std::string_view key) {
  const auto time = parse_time(backup_text(object, key));
  return time ? std::optional(*time) : std::nullopt;
}

// An unknown word gives the first value.
template <typename Enum>
Enum backup_enum(const std::array<std::string_view, 4>& words, const std::string& word) {
  const auto* const it = std::ranges::find(words, word);
  return static_cast<Enum>(it == words.end() ? 0 : it - words.begin());
}

SavedService saved_service_from(const Json& entry) {
  SavedService out{backup_text(entry, "version"), backup_text(entry, "node"), entry};
  for (const char* key : {"version", "node", "files"}) out.facts.erase(key);
  if (dump_json(out.facts).size() > kMaxSavedFactBytes) out.facts = Json::object();
  return out;
}

Json backup_set_record(const BackupSet& set) {
  return {{"id", set.id}, {"cluster_backups", set.cluster_backups}, {"copied", set.copied}};
}

BackupSet backup_set_from(const Json& record) {
  return {backup_text(record, "id"),
          get_strings(record, "cluster_backups").value_or(std::vector<std::string>()),
          get_bool(record, "copied").value_or(false)};
}

Json copy_progress_record(const CopyProgress& copy) {
  Json written = Json::array();
  for (const BackupSet& set : copy.written) written.push_back(backup_set_record(set));
  return {{"newest", backup_set_record(copy.newest)},
          {"made", format_time(copy.made)},
          {"bytes", copy.bytes},
          {"sha256", copy.sha256},
          {"written", std::move(written)},
          {"since", format_time(copy.since)},
          {"copied", time_or_null(copy.copied)},
          {"asked", copy.asked},
          {"answered", copy.answered},
          {"trouble", copy.trouble}};
}

CopyProgress copy_progress_from(const Json& record) {
  CopyProgress out;
  out.newest = backup_set_from(get_object(record, "newest").value_or(Json::object()));
  out.made = backup_time(record, "made").value_or(Time{});
  out.bytes = static_cast<uint64_t>(get_int(record, "bytes").value_or(0));
  out.sha256 = backup_text(record, "sha256");
  if (record.contains("written")) {
    for (const Json& set : record["written"]) out.written.push_back(backup_set_from(set));
  }
  out.since = backup_time(record, "since").value_or(Time{});
  out.copied = backup_time(record, "copied");
  out.asked = get_int(record, "asked").value_or(0);
  out.answered = get_int(record, "answered").value_or(0);
  out.trouble = get_string(record, "trouble").value_or("");
  return out;
}

Json destination_record(const BackupDestination& to) {
  return {{"url", to.url},
          {"region", to.region},
          {"access_key", to.access_key},
          {"authority", to.ca},
          {"allow_same_disk", to.allow_same_disk},
          {"folder", to.folder}};
}

BackupDestination destination_from(const Json& record) {
  return {backup_text(record, "url"),
          backup_text(record, "region"),
          backup_text(record, "access_key"),
          get_string(record, "authority").value_or(""),
          get_bool(record, "allow_same_disk").value_or(false),
          backup_text(record, "folder")};
}

tl::unexpected<Error> bad_manifest(std::string why) {
  return fail(Code::kConflict, "backup_damaged", std::move(why));
}

}  // namespace

std::string_view backup_word(BackupCause cause) {
  return kBackupCauses.at(static_cast<size_t>(cause));
}

std::string_view backup_word(BackupState state) {
  return kBackupStates.at(static_cast<size_t>(state));
}

Json backup_manifest(const Backup& backup) {
  Json services = Json::object();
  for (const auto& [name, saved] : backup.services) {
    Json& entry = services[name] = saved.facts;
    entry["version"] = saved.version;
    entry["node"] = saved.node;
  }
  return {{"format", kManifestFormat},        {"id", backup.id},
          {"time", format_time(backup.time)}, {"cause", backup_word(backup.cause)},
          {"cluster_id", backup.cluster_id},  {"cluster_name", backup.cluster_name},
          {"services", std::move(services)},  {"members", backup.members},
          {"program", backup.program},        {"job", backup.job}};
}

Result<Backup> backup_from_manifest(const Json& manifest) {
  const int64_t format = manifest.is_object() ? get_int(manifest, "format").value_or(0) : 0;
  if (format > kManifestFormat)
    return bad_manifest(fmt::format("its format {} needs a newer clusterctl", format));
  if (format < 1) return bad_manifest("its manifest names no format");
  const auto time = backup_time(manifest, "time");
  const auto services = get_object(manifest, "services");
  if (!time || !services || services->size() > kMostSavedServices)
    return bad_manifest("its manifest lacks the time or the services");
  Backup out;
  out.id = backup_text(manifest, "id");
  out.time = *time;
  out.cause = backup_enum<BackupCause>(kBackupCauses, backup_text(manifest, "cause"));
  out.cluster_id = backup_text(manifest, "cluster_id");
  out.cluster_name = backup_text(manifest, "cluster_name");
  out.program = backup_text(manifest, "program");
  out.job = backup_text(manifest, "job");
  for (const auto& [name, entry] : services->items()) {
    if (!is_word(name) || !entry.is_object()) return bad_manifest("its manifest has a bad service");
    out.services[name] = saved_service_from(entry);
  }
  const Json members = manifest.value("members", Json());
  if (members.is_array() && dump_json(members).size() <= kMaxSavedMemberBytes)
    out.members = members;
  return out;
}

Json backup_view(const Backup& backup) {
  Json out = backup_manifest(backup);
  out.update(Json{{"file", backup.file},
                  {"bytes", backup.bytes},
                  {"sha256", backup.sha256},
                  {"encrypted", backup.encrypted},
                  {"copied", backup.copied},
                  {"state", backup_word(backup.state)},
                  {"problem", backup.problem},
                  {"checked", time_or_null(backup.checked)}});
  return out;
}

Json backup_record(const Backup& backup) {
  Json out = backup_view(backup);
  out["v"] = 1;
  out["modified"] = backup.modified;
  return out;
}

Result<Backup> backup_from_record(const Json& record) {
  auto out = backup_from_manifest(record);
  if (!out) return out;
  out->file = backup_text(record, "file");
  out->bytes = static_cast<uint64_t>(get_int(record, "bytes").value_or(0));
  out->sha256 = backup_text(record, "sha256");
  out->modified = get_int(record, "modified").value_or(0);
  out->encrypted = get_bool(record, "encrypted").value_or(false);
  out->copied = get_bool(record, "copied").value_or(false);
  out->state = backup_enum<BackupState>(kBackupStates, backup_text(record, "state"));
  out->problem = backup_text(record, "problem");
  out->checked = backup_time(record, "checked");
  return out;
}

Json backup_policy_record(const BackupPolicy& policy) {
  return {{"v", 1},
          {"every", policy.every ? policy.every->count() : 0},
          {"at", policy.at ? policy.at->count() : -1},
          {"keep", policy.keep},
          {"allow_outage", policy.allow_outage},
          {"recipients", policy.recipients},
          {"since", format_time(policy.since)},
          {"tried", time_or_null(policy.tried)},
          {"succeeded", time_or_null(policy.succeeded)},
          {"tries", policy.tries},
          {"trouble", policy.trouble},
          {"controller", policy.controller},
          {"to", destination_record(policy.to)},
          {"keep_copies", policy.keep_copies ? Json(*policy.keep_copies) : Json()},
          {"copy", copy_progress_record(policy.copy)}};
}

BackupPolicy backup_policy_from(const Json& record) {
  BackupPolicy out;
  if (const int64_t every = get_int(record, "every").value_or(0); every > 0)
    out.every = std::chrono::seconds(every);
  if (const int64_t at = get_int(record, "at", -1).value_or(-1); at >= 0)
    out.at = std::chrono::minutes(at);
  out.keep = static_cast<int>(get_int(record, "keep").value_or(0));
  out.allow_outage = get_bool(record, "allow_outage").value_or(false);
  out.recipients = get_strings(record, "recipients").value_or(std::vector<std::string>());
  out.since = backup_time(record, "since").value_or(Time{});
  out.tried = backup_time(record, "tried");
  out.succeeded = backup_time(record, "succeeded");
  out.tries = static_cast<int>(get_int(record, "tries").value_or(0));
  out.controller = get_bool(record, "controller").value_or(false);
  out.to = destination_from(get_object(record, "to").value_or(Json::object()));
  if (const int64_t keep = get_int(record, "keep_copies", -1).value_or(-1); keep >= 0)
    out.keep_copies = static_cast<int>(keep);
  out.copy = copy_progress_from(get_object(record, "copy").value_or(Json::object()));
  out.trouble = get_string(record, "trouble").value_or("");
  return out;
}

}  // namespace clusterctl::fleet
