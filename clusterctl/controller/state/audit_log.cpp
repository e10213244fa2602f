#include "controller/state/audit_log.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/log.h"
#include "base/numbers.h"
#include "base/time.h"
#include "controller/state/change.h"

namespace clusterctl::controller {
namespace {

constexpr std::string_view kEndsKey = "audit/ends";
constexpr uint64_t kAuditPage = 1000;  // The keys of a page share all digits but the last three.
constexpr size_t kMaxAuditProblems = 20;

std::string audit_key(uint64_t number) {
  return std::format("{}{:012}", kAuditPrefix, number);
}

// Returns 0 for any key but that of a record.
uint64_t number_of_audit_key(std::string_view key) {
  const size_t digits = key.find_first_not_of('0', kAuditPrefix.size());
  if (!key.starts_with(kAuditPrefix) || digits == std::string_view::npos) return 0;
  const int64_t number = parse_whole_number(key.substr(digits)).value_or(0);
  return number > 0 && audit_key(static_cast<uint64_t>(number)) == key
             ? static_cast<uint64_t>(number)
             : 0;
}

Json object_or_empty(const std::string& text) {
  return parse_json_object(text, "a record of the audit").value_or(Json::object());
}

std::string member_text(const Json& record, std::string_view key) {
  return get_string(record, key).value_or("");
}

uint64_t member_number(const Json& record, std::string_view key, int64_t least) {
  return static_cast<uint64_t>(std::max(least, get_int(record, key).value_or(least)));
}

void ends_fields(JsonFields& f, AuditEnds& ends) {
  f.required("first", ends.first).at_least(1);
  f.required("last", ends.last);
  f.required("before", ends.before);
  f.required("hash", ends.hash);
}

// Reads the record of the audit's first and last entry. Damage is only logged, so that tampering
// cannot keep the daemon from starting; verify() then reports the gaps.
AuditEnds stored_ends(const std::string& text) {
  AuditEnds ends;
  const Status read = parse_record(text, [&](JsonFields& f) { ends_fields(f, ends); });
  if (!read) {
    log::warn("{} (run `clusterctl audit verify`)",
              damaged_record(kEndsKey, read.error()).error().message);
  }
  ends.first = std::max<uint64_t>(ends.first, 1);
  return ends;
}

// Follows the chain record by record, and goes on after a fault.
class ChainCheck {
 public:
  ChainCheck(AuditEnds ends, std::optional<AuditAnchor> anchor)
      : anchor_(std::move(anchor)), next_(ends.first), previous_(ends.before) {
    verdict_.ends = std::move(ends);
  }

  void take(uint64_t number, const std::string& text) {
    const bool follows = !note_missing_before(number);
    const Json record = object_or_empty(text);
    const std::string hash = member_text(record, "hash");
    if (hash != audit_hash(record) || member_number(record, "number", 0) != number) {
      note("audit_altered", std::format("record {} was altered", number));
    } else if (follows && member_text(record, "previous") != previous_) {
      note("audit_altered", std::format("record {} does not follow the one before it", number));
    }
    if (anchor_ && anchor_->number == number) anchored_ = anchor_->hash == hash;
    previous_ = hash;
    next_ = number + 1;
    ++verdict_.checked;
  }

  AuditVerdict finish() {
    const AuditEnds& ends = verdict_.ends;
    if (!note_missing_before(ends.last + 1) && previous_ != ends.hash)
      note("audit_altered", std::format("record {} is not the one that was written", ends.last));
    if (!anchor_ || anchored_) return verdict_;
    if (anchor_->number + 1 == ends.first && anchor_->hash == ends.before) return verdict_;
    const char* how = anchor_->number < ends.first  ? "is no longer kept"
                      : anchor_->number > ends.last ? "does not exist"
                                                    : "has another hash than the given one";
    note("audit_anchor", std::format("record {} {}", anchor_->number, how));
    return verdict_;
  }

 private:
  bool note_missing_before(uint64_t number) {
    if (number <= next_) return false;
    note("audit_missing", number == next_ + 1
                              ? std::format("record {} is missing", next_)
                              : std::format("records {} to {} are missing", next_, number - 1));
    return true;
  }
  void note(std::string code, std::string message) {
    if (verdict_.problems.size() < kMaxAuditProblems)
      verdict_.problems.push_back({std::move(code), std::move(message), "", ""});
  }

  const std::optional<AuditAnchor> anchor_;
  AuditVerdict verdict_;
  uint64_t next_;
  std::string previous_;
  bool anchored_ = false;
};

}  // namespace

void AuditLog::load(const std::vector<store::Record>& records, const State& state) {
  std::vector<std::string> open;  // as a record spells them
  for (const auto& [id, job] : state.jobs) {
    if (!job::is_final(job->state)) open.push_back(std::format(R"("job":"{}")", id));
  }
  AuditEnds ends;
  const store::Record* newest = nullptr;
  for (const store::Record& record : records) {
    if (record.key == kEndsKey) ends = stored_ends(record.value);
    if (number_of_audit_key(record.key) == 0) continue;
    newest = &record;
    const auto names = [&](const std::string& job) { return record.value.contains(job); };
    if (std::ranges::none_of(open, names)) continue;
    const Json first = object_or_empty(record.value);
    job_traces_.try_emplace(member_text(first, "job"), trace_of_record(first));
  }
  // No record is overwritten, even if the ends were tampered with.
  if (newest && number_of_audit_key(newest->key) > ends.last) {
    ends.last = number_of_audit_key(newest->key);
    ends.hash = member_text(object_or_empty(newest->value), "hash");
  }
  const MutexLock lock(mutex_);
  ends_ = std::move(ends);
}

AuditEnds AuditLog::put(const Change& change, Time now, Batch& batch) const {
  AuditEnds out = ends();
  if (change.audit.empty() && !change.audit_cut) return out;
  if (change.audit_cut) {
    for (; out.first <= change.audit_cut->number; ++out.first) batch.remove(audit_key(out.first));
    out.before = change.audit_cut->hash;
  }
  for (const AuditEntry& whole : change.audit) {
    for (const AuditEntry& entry : split_by_size(whole)) {
      const Json record = audit_record(entry, ++out.last, now, out.hash);
      out.hash = member_text(record, "hash");
      batch.put(audit_key(out.last), record);
    }
  }
  batch.put(std::string(kEndsKey), write_record([&](JsonFields& f) { ends_fields(f, out); }));
  return out;
}

void AuditLog::committed(const Change& change, AuditEnds ends) {
  for (const AuditEntry& entry : change.audit) {
    if (entry.outcome == "queued") job_traces_.try_emplace(entry.job, entry.trace);
  }
  for (const auto& [id, job] : change.jobs) {
    if (job::is_final(job.state)) job_traces_.erase(id);
  }
  const MutexLock lock(mutex_);
  ends_ = std::move(ends);
}

AuditEnds AuditLog::ends() const {
  const MutexLock lock(mutex_);
  return ends_;
}

std::optional<Json> AuditLog::record(uint64_t number) const {
  const auto found = store_.load(audit_key(number));
  if (!found || found->empty()) return std::nullopt;
  return object_or_empty(found->front().value);
}

Status AuditLog::each(uint64_t from, bool backwards, const Take& take) const {
  const AuditEnds kept = ends();
  const uint64_t low = backwards ? kept.first : std::max(from, kept.first);
  const uint64_t high = backwards ? std::min(from, kept.last) : kept.last;
  if (low > high) return {};
  for (uint64_t i = 0; i <= high / kAuditPage - low / kAuditPage; ++i) {
    const uint64_t page = backwards ? high / kAuditPage - i : low / kAuditPage + i;
    auto records = store_.load(std::format("{}{:09}", kAuditPrefix, page));
    if (!records) return fail(records.error());
    if (backwards) std::ranges::reverse(*records);
    for (const store::Record& record : *records) {
      const uint64_t number = number_of_audit_key(record.key);
      if (number >= low && number <= high && !take(number, record.value)) return {};
    }
  }
  return {};
}

Result<AuditVerdict> AuditLog::verify(const std::optional<AuditAnchor>& anchor) const {
  for (;;) {
    const AuditEnds kept = ends();
    ChainCheck check(kept, anchor);
    const Status read = each(kept.first, false, [&](uint64_t number, const std::string& text) {
      if (number <= kept.last) check.take(number, text);
      return number < kept.last;
    });
    if (!read) return fail(read.error());
    if (ends().first == kept.first) return check.finish();  // Otherwise some expired meanwhile.
  }
}

std::optional<AuditCut> AuditLog::due_for_expiry(Time now, std::chrono::days keep) const {
  std::optional<AuditCut> out;
  std::optional<Time> oldest;
  (void)each(0, false, [&](uint64_t number, const std::string& text) {
    const Json record = object_or_empty(text);
    const auto time = parse_time(member_text(record, "time"));
    if (!time) return true;  // A damaged record goes with the next sound one.
    oldest = oldest.value_or(*time);
    if (now - *time <= keep || *time - *oldest > std::chrono::days(1)) return false;
    out = AuditCut{number, member_text(record, "hash")};
    return true;
  });
  return out;
}

}  // namespace clusterctl::controller
