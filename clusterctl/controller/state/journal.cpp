#include "controller/state/journal.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/json_fields.h"
#include "base/log.h"
#include "controller/state/large_value.h"

namespace clusterctl::controller {
namespace {

constexpr std::string_view kCommitPrefix = "commit/";
constexpr std::string_view kCommitReady = "commit/ready";
constexpr std::string_view kProbeKey = "meta/probe";
// A large value begins like this, and must not open as an empty record if all its parts are gone.
constexpr std::string_view kHeadOfParts = R"({"parts":[)";
constexpr size_t kProbeBytes = 64 << 10;  // as much as a step of a job may need
// A larger operation gets its own chunk and still fits: no value is longer than one part of a large
// value, and escaping at most doubles it.
constexpr size_t kChunkBytes = store::kMaxValueBytes / 2;
static_assert(3 * kMaxWholeBytes <= store::kMaxValueBytes);

size_t bytes_of(const store::Operation& op) {
  return op.key.size() + (op.value ? op.value->size() : 0);
}

bool fits(const std::vector<store::Operation>& operations) {
  size_t bytes = 0;
  for (const store::Operation& op : operations) bytes += bytes_of(op);
  return operations.size() <= store::kMaxOperations && bytes <= store::kMaxBatchBytes;
}

// Cuts a list into batches that stay inside the limits.
std::vector<std::vector<store::Operation>> cut(const std::vector<store::Operation>& operations,
                                               size_t max_bytes) {
  std::vector<std::vector<store::Operation>> out(1);
  size_t bytes = 0;
  for (const store::Operation& op : operations) {
    const size_t size = bytes_of(op);
    if (!out.back().empty() &&
        (out.back().size() >= store::kMaxOperations || bytes + size > max_bytes)) {
      out.emplace_back();
      bytes = 0;
    }
    bytes += size;
    out.back().push_back(op);
  }
  return out;
}

// Serializes one chunk. Values are embedded as JSON, because escaping them would make them grow.
std::string chunk_text(const std::vector<store::Operation>& part) {
  std::string list;
  for (const store::Operation& op : part)
    list += std::format("{}[{},{}]", list.empty() ? "" : ",", dump_json(op.key),
                        op.value ? *op.value : "null");
  return std::format(R"({{"v":1,"changes":[{}]}})", list);
}

// Reads a change that chunk_text has written; earlier versions wrote the values as texts.
void change_in_chunk(JsonFields& f, store::Operation& op) {
  Json value;
  f.row(op.key, value);
  if (!value.is_null()) op.value = plain_text(value);
}

// Reassembles large values and drops the records of their parts.
Result<std::vector<store::Record>> whole(std::vector<store::Record> records) {
  std::map<std::string, std::map<std::string, std::string>> parts;  // by key
  for (store::Record& record : records) {
    if (!record.key.starts_with(kPartPrefix)) continue;
    const size_t name = record.key.rfind('/') + 1;
    const std::string key = record.key.substr(kPartPrefix.size(), name - 1 - kPartPrefix.size());
    parts[key][record.key.substr(name)] = std::move(record.value);
  }
  std::erase_if(records,
                [](const store::Record& record) { return record.key.starts_with(kPartPrefix); });
  for (store::Record& record : records) {
    if (!parts.contains(record.key) && !record.value.starts_with(kHeadOfParts)) continue;
    auto text = join_value(record.key, record.value, parts[record.key]);
    if (!text) return fail(text.error());
    record.value = std::move(*text);
  }
  return records;
}

}  // namespace

Result<std::vector<store::Record>> Journal::open() {
  if (auto done = roll_forward(); !done) return fail(done.error());
  auto records = store_.load("");
  if (!records) return records;
  for (const store::Record& record : *records) revisions_[record.key] = record.revision;
  return whole(std::move(*records));
}

Result<std::vector<store::Record>> Journal::load(std::string_view prefix) {
  // Half of a large change would look like damage.
  if (auto done = finish(); !done) return fail(done.error());
  auto records = store_.load(prefix);
  if (!records) return records;
  auto parts = store_.load(std::string(kPartPrefix) + std::string(prefix));
  if (!parts) return parts;
  std::move(parts->begin(), parts->end(), std::back_inserter(*records));
  return whole(std::move(*records));
}

uint64_t Journal::revision(const std::string& key) const {
  const auto known = revisions_.find(key);
  return known == revisions_.end() ? 0 : known->second;
}

std::vector<std::string> Journal::keys_below(const std::string& prefix) const {
  std::vector<std::string> out;
  for (auto it = revisions_.lower_bound(prefix);
       it != revisions_.end() && it->first.starts_with(prefix); ++it)
    out.push_back(it->first);
  return out;
}

bool Journal::has_keys_below(const std::string& prefix) const {
  const auto first = revisions_.lower_bound(prefix);
  return first != revisions_.end() && first->first.starts_with(prefix);
}

Status Journal::commit(const std::vector<store::Operation>& operations) {
  if (operations.empty()) return {};
  auto done = fits(operations) ? write(operations) : write_large(operations);
  remember_trouble(done);
  if (!done) return done;
  // The change is already durable. If the store fails now, the next commit reports it.
  (void)finish();
  return {};
}

// Keeps the order, so that "ready" is removed only after all records are written.
Status Journal::finish() {
  if (unfinished_.empty()) return {};
  auto done = write_in_batches(unfinished_);
  remember_trouble(done);
  if (done) unfinished_.clear();
  return done;
}

std::optional<Error> Journal::trouble() const {
  MutexLock lock(mutex_);
  return trouble_;
}

void Journal::probe() {
  if (!trouble()) return;
  const std::string key(kProbeKey);
  auto done = write({{key, dump_json({{"v", 1}, {"text", std::string(kProbeBytes, '.')}}), {}}});
  if (done) done = write({{key, std::nullopt, std::nullopt}});
  remember_trouble(done);
}

// Logs only the start and the end of the trouble, because refused writes are retried constantly.
void Journal::remember_trouble(const Status& done) {
  const bool refused = !done && done.error().code == Code::kUnavailable;
  if (!done && !refused) return;
  MutexLock lock(mutex_);
  if (refused && !trouble_) log::error("nothing can be stored: {}", done.error().line());
  if (!refused && trouble_) log::info("the store accepts changes again");
  trouble_ = refused ? std::optional(done.error()) : std::nullopt;
}

Status Journal::write(const std::vector<store::Operation>& operations) {
  const auto revision = store_.commit(operations);
  if (!revision) return fail(revision.error());
  for (const store::Operation& op : operations) {
    if (op.value) {
      revisions_[op.key] = *revision;
    } else {
      revisions_.erase(op.key);
    }
  }
  return {};
}

// Writes unconditionally, without comparing revisions.
Status Journal::write_in_batches(std::vector<store::Operation> operations) {
  for (store::Operation& op : operations) op.expected = std::nullopt;
  for (const auto& batch : cut(operations, store::kMaxBatchBytes)) {
    if (auto done = write(batch); !done) return done;
  }
  return {};
}

Status Journal::write_large(const std::vector<store::Operation>& operations) {
  std::vector<store::Operation> chunks;
  for (const auto& part : cut(operations, kChunkBytes)) {
    chunks.push_back(
        {std::format("{}{:06}", kCommitPrefix, chunks.size()), chunk_text(part), std::nullopt});
  }
  if (auto done = write_in_batches(chunks); !done) return done;
  // From here on the change is valid, whatever happens to this process.
  const Json ready{{"v", 1}, {"chunks", chunks.size()}};
  if (auto done = write({{std::string(kCommitReady), dump_json(ready), std::nullopt}}); !done)
    return done;
  unfinished_ = operations;
  unfinished_.push_back({std::string(kCommitReady), std::nullopt, std::nullopt});
  for (const store::Operation& chunk : chunks)
    unfinished_.push_back({chunk.key, std::nullopt, std::nullopt});
  return {};
}

Status Journal::roll_forward() {
  auto records = store_.load(kCommitPrefix);
  if (!records) return fail(records.error());
  if (records->empty()) return {};
  // The committed change has this many chunks. Any others remain from an incomplete one.
  size_t chunks = 0;
  if (records->back().key == kCommitReady) {
    const Status read = parse_record(records->back().value, [&](JsonFields& f) {
      JsonFields place = f.required("chunks", chunks);
      place.must_be(chunks > 0 && chunks < records->size(), "the number of stored chunks");
    });
    if (!read) return damaged_record(kCommitReady, read.error());
  }
  std::vector<store::Operation> ops, clear;
  for (const store::Record& record : *records) {
    clear.push_back({record.key, std::nullopt, std::nullopt});
    if (clear.size() > chunks) continue;
    std::vector<store::Operation> changes;
    const Status read = parse_record(record.value, [&](JsonFields& f) {
      f.member("changes").must_exist().each(changes, change_in_chunk);
    });
    if (!read) return damaged_record(record.key, read.error());
    std::ranges::move(changes, std::back_inserter(ops));
  }
  if (!ops.empty()) {
    log::info("finishing a change of {} records that the last daemon had begun", ops.size());
    if (auto done = write_in_batches(ops); !done) return done;
  }
  std::reverse(clear.begin(), clear.end());  // "ready" sorts last: remove it first
  return write_in_batches(clear);
}

void Batch::put(std::string key, const Json& value) {
  std::string text = dump_json(value);
  std::set<std::string> parts;
  if (text.size() > kMaxWholeBytes) {
    const std::string prefix = parts_prefix(key);
    Parts pieces = cut_value(text);
    for (auto& [name, part] : pieces.parts) {
      const std::string& part_key = *parts.insert(prefix + name).first;
      if (journal_.revision(part_key) == 0)
        operations_.push_back({part_key, std::move(part), uint64_t{0}});
    }
    text = std::move(pieces.head);
  }
  remove_parts(key, parts);
  const uint64_t known = journal_.revision(key);
  operations_.push_back({std::move(key), std::move(text), known});
}

void Batch::remove(const std::string& key) {
  if (const uint64_t known = journal_.revision(key); known != 0)
    operations_.push_back({key, std::nullopt, known});
  remove_parts(key);
}

void Batch::remove_parts(const std::string& key, const std::set<std::string>& kept) {
  const std::string prefix = parts_prefix(key);
  for (const std::string& part : journal_.keys_below(prefix)) {
    const bool is_its_own = part.find('/', prefix.size()) == std::string::npos;
    if (is_its_own && !kept.count(part))
      operations_.push_back({part, std::nullopt, journal_.revision(part)});
  }
}

void Batch::remove_below(const std::string& prefix) {
  for (const std::string& key : journal_.keys_below(prefix)) remove(key);
}

}  // namespace clusterctl::controller
