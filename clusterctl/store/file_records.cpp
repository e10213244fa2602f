#include "store/file_records.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/base64.h"
#include "base/digest.h"
#include "base/json_fields.h"
#include "base/strings.h"
#include "store/batch.h"

namespace clusterctl::store {
namespace {

constexpr std::string_view kFilePrefix = "files/all/", kPiecePrefix = "files/pieces/";
constexpr size_t kPieceBytes = 128 << 10;

// A piece is named by the digest of its whole file, so the old content stays until the file's own
// record has changed.
std::vector<std::string> piece_keys(const StoredFile& file) {
  std::vector<std::string> out;
  if (file.content.size() <= kPieceBytes) return out;
  const std::string digest = sha256_hex(file.content);
  while (out.size() * kPieceBytes < file.content.size())
    out.push_back(std::format("{}{}/{:04}", kPiecePrefix, digest, out.size()));
  return out;
}

Json content_record(std::string_view bytes) {
  return {{"v", 1}, {"content", base64_encode(bytes)}};
}

// Appends the record's bytes to `content`.
void read_content(JsonFields& f, std::string& content) {
  std::string text;
  JsonFields place = f.required("content", text);
  const auto bytes = base64_decode(text);
  if (place.must_be(bytes.has_value(), "base64")) content += *bytes;
}

Result<StoredFile> file_of(const std::string& key, const std::map<std::string, Json>& records) {
  StoredFile out{"", 0600};
  std::vector<std::string> pieces;
  Status read = read_record(records.at(key), [&](JsonFields& f) {
    read_content(f, out.content);
    f.required("mode", out.mode);
    f.required("pieces", pieces);
  });
  if (!read) return damaged_record(key, read.error());
  for (const std::string& name : pieces) {
    const auto piece = records.find(name);
    if (piece == records.end()) return damaged_record(key, "one of its pieces is missing");
    read = read_record(piece->second, [&](JsonFields& f) { read_content(f, out.content); });
    if (!read) return damaged_record(name, read.error());
  }
  out.mode &= 0777;
  return out;
}

}  // namespace

Result<StoredFiles> load_files(Store& store) {
  const auto records = store.load("files/");
  if (!records) return fail(records.error());
  std::map<std::string, Json> values;
  for (const Record& record : *records) {
    auto value = parse_record(record.value);
    if (!value) return damaged_record(record.key, value.error());
    values[record.key] = std::move(*value);
  }
  StoredFiles out;
  for (const auto& [key, value] : values) {
    if (!key.starts_with(kFilePrefix)) continue;
    const std::string name = key.substr(kFilePrefix.size());
    const auto is_odd = [](const std::string& part) { return part.empty() || part[0] == '.'; };
    if (std::ranges::any_of(split(name, '/'), is_odd))
      return damaged_record(key, "its key is not the name of a file");
    auto file = file_of(key, values);
    if (!file) return fail(file.error());
    out[name] = std::move(*file);
  }
  return out;
}

Status store_files(Store& store, const StoredFiles& before, const StoredFiles& after) {
  std::map<std::string, std::string> pieces;
  std::vector<Operation> heads;
  std::set<std::string> unused;
  for (const auto& [name, file] : before) {
    if (!after.contains(name)) heads.push_back({std::string(kFilePrefix) + name, {}, {}});
    for (std::string& key : piece_keys(file)) unused.insert(std::move(key));
  }
  for (const auto& [name, file] : after) {
    const std::vector<std::string> keys = piece_keys(file);
    for (const std::string& key : keys) unused.erase(key);
    if (const auto old = before.find(name); old != before.end() && old->second == file) continue;
    const std::string_view content = file.content;
    for (size_t i = 0; i < keys.size(); ++i)
      pieces[keys[i]] = dump_json(content_record(content.substr(i * kPieceBytes, kPieceBytes)));
    Json head = content_record(keys.empty() ? content : "");
    head["mode"] = file.mode;
    head["pieces"] = keys;
    heads.push_back({std::string(kFilePrefix) + name, dump_json(head), {}});
  }
  for (const std::string& key : unused) heads.push_back({key, {}, {}});
  std::vector<Operation> first;
  for (auto& [key, value] : pieces) first.push_back({key, std::move(value), {}});
  for (std::vector<Operation>* list : {&first, &heads}) {
    for (const auto& batch : cut_into_batches(std::move(*list))) {
      if (auto done = store.commit(batch); !done) return fail(done.error());
    }
  }
  return {};
}

}  // namespace clusterctl::store
