#include "controller/state/idempotency.h"

#include <format>

#include "base/digest.h"
#include "base/json_fields.h"
#include "base/time.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kForgottenAtOnce = 10;  // so that a commit stays small

}  // namespace

void convert(JsonFields& f, KeyRecord& record) {
  f.use_numbers_for_times();
  f.required("request", record.request);
  f.required("made", record.made);
  f.required("used", record.used);
}

std::string request_digest(std::string_view route, const Json& body) {
  return sha256_hex(std::format("{}\n{}", route, dump_json(body)));
}

std::unexpected<Error> created_object_gone(std::string_view made) {
  return fail(Code::kConflict, "idempotency_gone",
              std::format("this Idempotency-Key created {}, which no longer exists", made),
              "use a new key to make another one");
}

Result<std::optional<std::string>> KeyTable::find(const std::string& key,
                                                  const std::string& request, Time now) const {
  if (key.empty()) return std::optional<std::string>();
  const auto it = keys_.find(sha256_hex(key));
  if (it == keys_.end() || now - it->second.used >= kKept) return std::optional<std::string>();
  if (it->second.request != request) {
    return fail(
        Code::kConflict, "idempotency_key",
        std::format("this Idempotency-Key was used at {} for another request, which made {}",
                    format_time(it->second.used), it->second.made),
        "use a new key for another request");
  }
  return std::optional(it->second.made);
}

void KeyTable::remember(const std::string& key, KeyRecord record, KeyChanges& out) const {
  if (key.empty()) return;
  const std::string mine = sha256_hex(key);
  const Time now = record.used;
  size_t left = keys_.size() + !keys_.count(mine), gone = 0;
  for (const auto& [used, other] : by_age_) {
    if (gone == kForgottenAtOnce || (now - used < kKept && left <= kMax)) break;
    if (other == mine) continue;
    out[other] = std::nullopt;
    --left;
    ++gone;
  }
  out[mine] = std::move(record);
}

void KeyTable::apply(const KeyChanges& changes) {
  for (const auto& [digest, record] : changes) {
    if (const auto old = keys_.find(digest); old != keys_.end()) {
      by_age_.erase({old->second.used, digest});
      keys_.erase(old);
    }
    if (!record) continue;
    by_age_.insert({record->used, digest});
    keys_.emplace(digest, *record);
  }
}

}  // namespace clusterctl::controller
