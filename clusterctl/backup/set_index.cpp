#include "backup/set_index.h"

#include <algorithm>

#include "base/digest.h"
#include "base/ids.h"
#include "base/json_fields.h"

namespace clusterctl::backup {

static void convert(JsonFields& f, SetIndex& index) {
  f.required("id", index.id);
  f.required("cluster_id", index.cluster_id);
  f.required("writer", index.writer);
  f.required("cluster_backups", index.cluster_backups);
  f.required("services", index.services);
  f.required("sha256", index.sha256);
}

namespace {

constexpr const char* kOwnDigest = "index_sha256";

std::optional<SetIndex> parse_set_index(const std::string& text) {
  auto record = parse_json_object(text, "the index");
  if (!record) return std::nullopt;
  const auto digest = get_string(*record, kOwnDigest);
  record->erase(kOwnDigest);
  auto index = decode_record<SetIndex>(*record);
  const auto is_id = [](const std::string& id) { return ulid_time(id).has_value(); };
  if (!index || digest != sha256_hex(dump_json(*record)) ||
      !std::ranges::all_of(index->cluster_backups, is_id))
    return std::nullopt;
  return std::move(*index);
}

}  // namespace

std::string index_file_of(const std::string& id) {
  return id + ".json";
}

std::string set_index_text(const SetIndex& index) {
  Json record = encode_record(index);
  record[kOwnDigest] = sha256_hex(dump_json(record));
  return dump_json(record, 2) + "\n";
}

Result<std::optional<SetIndex>> read_set_index(Destination& there, const std::string& folder,
                                               const Listing& listing, const std::string& id) {
  if (!listing.files.contains(index_file_of(id))) return std::nullopt;
  const auto content = there.read(folder + index_file_of(id));
  if (!content) return fail(content.error());
  auto index = parse_set_index(content->head);
  if (index && index->id != id) index.reset();
  return index;
}

std::vector<std::string> ids_in(const Listing& listing, std::string_view ending) {
  std::vector<std::string> out;
  for (auto it = listing.files.rbegin(); it != listing.files.rend(); ++it) {
    if (!it->first.ends_with(ending)) continue;
    std::string id = it->first.substr(0, it->first.size() - ending.size());
    if (ulid_time(id)) out.push_back(std::move(id));
  }
  return out;
}

}  // namespace clusterctl::backup
