#include "controller/audit.h"

#include <algorithm>
#include <set>

#include "base/log.h"
#include "base/name_ranges.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/state/core.h"
#include "fleet/name_index.h"

namespace clusterctl::controller {
namespace {

class AuditFilter {
 public:
  AuditFilter(const AuditQuery& query, const std::vector<std::string>& nodes,
              const fleet::Snapshot& fleet)
      : query_(query) {
    const fleet::NameIndex index(fleet);
    for (const std::string& word : nodes) {
      const std::string name = trim(word);
      if (name.empty()) continue;
      nodes_.insert(name);
      // A node's records from before a rename have only its id in common with it.
      if (const auto node = index.find(name)) nodes_.insert({(*node)->name, (*node)->id});
    }
  }

  // Rules most records out without parsing them. None of these values needs escaping in JSON.
  bool may_match(const std::string& text) const {
    constexpr size_t kFewNodes = 20;
    const auto has = [&text](const std::string& part) { return text.contains(part); };
    return (nodes_.empty() || nodes_.size() > kFewNodes || std::ranges::any_of(nodes_, has)) &&
           has(query_.who) && has(query_.act) && has(query_.outcome) && has(query_.from) &&
           has(query_.job);
  }

  bool matches(const Json& record) const {
    const auto text = [&](std::string_view key) { return get_string(record, key).value_or(""); };
    const auto is = [&](std::string_view key, const std::string& wanted) {
      return wanted.empty() || text(key) == wanted;
    };
    const auto lists = [&](std::string_view key) {
      return std::ranges::any_of(get_strings(record, key).value_or(std::vector<std::string>()),
                                 [&](const std::string& one) { return nodes_.contains(one); });
    };
    const Time time = parse_time(text("time")).value_or(Time{});
    const std::string& who = query_.who;
    return (query_.node.empty() || lists("nodes") || lists("node_ids")) &&
           (is("who", who) || is("who", "token:" + who) || is("token", who) || is("login", who)) &&
           is("act", query_.act) && is("outcome", query_.outcome) && is("from", query_.from) &&
           (query_.job.empty() || text("job").contains(query_.job)) &&
           time >= query_.since.value_or(time) && time <= query_.until.value_or(time);
  }

 private:
  const AuditQuery& query_;
  std::set<std::string> nodes_;  // names and ids
};

}  // namespace

Result<AuditPage> Audit::find(const AuditQuery& query) const {
  const auto nodes = expand_name_lists({trim(query.node)});
  if (!nodes) return fail(nodes.error());
  const AuditFilter filter(query, *nodes, *core_.fleet());
  AuditPage out;
  const uint64_t from = query.oldest_first ? query.after + 1 : query.after - 1;  // 0 wraps around
  const Status read = core_.audit_log().each(
      from, !query.oldest_first, [&](uint64_t number, const std::string& text) {
        if (!filter.may_match(text)) return true;
        auto record = parse_json_object(text, "a record of the audit");
        if (!record)
          log::warn("record {} of the audit is damaged (run `clusterctl audit verify`)", number);
        if (!record || !filter.matches(*record)) return true;
        out.more = out.records.size() == query.limit;
        if (!out.more) out.records.push_back(std::move(*record));
        return !out.more;
      });
  if (!read) return fail(read.error());
  return out;
}

void Audit::note(const Caller& caller, std::string what) {
  Edit edit(core_, caller);
  edit.change.audit.push_back(audit_entry_of(caller, what));
  if (auto done = edit.commit(); !done)
    log::warn("the audit lacks an act of {}: {}: {}", caller.name(), what, done.error().line());
}

void Audit::count_refusal(AuditEntry entry) {
  refusals_.count(std::move(entry), core_.clock().now());
}

// While the store refuses, the counts keep growing in memory.
void Audit::store_refusals(Edit& edit, bool all) {
  std::vector<AuditEntry>& unstored = unstored_.get(edit);
  if (unstored.empty() || all) {
    for (AuditEntry& entry : refusals_.take_due(edit.now(), all))
      unstored.push_back(std::move(entry));
  }
  if (unstored.empty()) return;
  edit.change.audit = unstored;
  if (edit.commit()) unstored.clear();
}

void Audit::keep(Edit& edit) {
  store_refusals(edit, false);
  // The first hour gives the clock time to be set after a power cut.
  std::optional<Time>& last = last_expiry_.get(edit);
  if (last && edit.now() >= *last && edit.now() - *last < std::chrono::hours(1)) return;
  if (!std::exchange(last, edit.now())) return;
  edit.change.audit_cut = core_.audit_log().due_for_expiry(edit.now(), core_.settings().keep_audit);
  if (!edit.change.audit_cut) return;
  if (auto done = edit.commit(); !done)
    log::warn("expired records of the audit cannot be removed: {}", done.error().line());
}

void Audit::stop() {
  Edit edit(core_, Caller::daemon("audit"));
  store_refusals(edit, true);
}

}  // namespace clusterctl::controller
