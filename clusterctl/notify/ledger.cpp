#include "notify/ledger.h"

#include "base/json.h"

namespace clusterctl::notify {
namespace {

constexpr const char* kCursorsRecord = "files/notifications";

Result<Cursors> cursors_from(const std::string& text, const std::string& name, const char* hint) {
  const auto damaged = [&] {
    return fail(Code::kInternal, "damaged", name + " cannot be read", hint);
  };
  const auto json = parse_json_object(text, name);
  if (!json || !json->contains("cursors") || !(*json)["cursors"].is_object()) return damaged();
  Cursors out;
  for (const auto& [receiver, seq] : (*json)["cursors"].items()) {
    if (!seq.is_number_unsigned()) return damaged();
    out[receiver] = seq.get<uint64_t>();
  }
  return out;
}

Result<Cursors> cursors_in_file(const fs::path& file) {
  std::error_code ec;
  if (!fs::exists(file, ec)) return Cursors();
  const auto text = read_file(file, 1 << 20);
  if (!text) return fail(text.error());
  return cursors_from(*text, file.string(), "remove it: receivers then get only new events");
}

}  // namespace

Result<Cursors> StoreLedger::load() {
  const auto records = store_.load(kCursorsRecord);
  if (!records) return fail(records.error());
  if (records->empty()) return cursors_in_file(old_file_);
  return cursors_from(records->front().value, std::string("the record ") + kCursorsRecord,
                      "restore the state directory from a backup");
}

Status StoreLedger::save(const Cursors& cursors) {
  const auto done =
      store_.commit({{kCursorsRecord, dump_json({{"v", 1}, {"cursors", cursors}}), std::nullopt}});
  return done ? Status() : fail(done.error());
}

}  // namespace clusterctl::notify
