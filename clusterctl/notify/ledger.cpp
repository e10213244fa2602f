#include "notify/ledger.h"

#include "base/json_fields.h"

namespace clusterctl::notify {
namespace {

constexpr const char* kCursorsRecord = "files/notifications";

Result<Cursors> cursors_from(const std::string& text) {
  Cursors out;
  const Status read = parse_record(text, [&](JsonFields& f) { f.required("cursors", out); });
  if (!read) return fail(read.error());
  return out;
}

Result<Cursors> cursors_in_file(const fs::path& file) {
  std::error_code ec;
  if (!fs::exists(file, ec)) return Cursors();
  const auto text = read_file(file, 1 << 20);
  if (!text) return fail(text.error());
  auto cursors = cursors_from(*text);
  if (cursors) return cursors;
  return fail(Code::kInternal, "damaged",
              file.string() + " cannot be read: " + cursors.error().message,
              "remove it: receivers then get only new events");
}

}  // namespace

Result<Cursors> StoreLedger::load() {
  const auto records = store_.load(kCursorsRecord);
  if (!records) return fail(records.error());
  if (records->empty()) return cursors_in_file(old_file_);
  auto cursors = cursors_from(records->front().value);
  if (!cursors) return damaged_record(kCursorsRecord, cursors.error());
  return cursors;
}

Status StoreLedger::save(const Cursors& cursors) {
  const auto done =
      store_.commit({{kCursorsRecord, dump_json({{"v", 1}, {"cursors", cursors}}), std::nullopt}});
  return done ? Status() : fail(done.error());
}

}  // namespace clusterctl::notify
