#include "controller/views/notifications.h"

#include <format>

#include "base/time.h"
#include "base/time_json.h"
#include "controller/views/event_text.h"
#include "controller/views/health_view.h"
#include "fleet/words.h"
#include "job/outcome.h"
#include "job/summary.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kShownFailed = 50;

// Returns a summary that never includes variables.
Json about(const job::Job& job) {
  std::map<std::string, int64_t> counts;
  Json failed = Json::array();
  for (const job::NodeOutcome& n : job.nodes) {
    ++counts[std::string(to_word(job::shown_state(n)))];
    if (job::shown_state(n) == job::OutcomeState::kFailed && failed.size() < kShownFailed)
      failed.push_back({{"name", n.name}, {"message", n.message}});
  }
  return {{"id", job.id},
          {"kind", job.kind},
          {"title", job.title},
          {"initiator", job.initiator},
          {"state", to_word(job.state)},
          {"reason", job.reason},
          {"error", job.error},
          {"hint", job.hint},
          {"nodes", counts},
          {"failed_nodes", failed},
          {"summary", to_json(job::summarize(job))},
          {"created", format_time(job.created)},
          {"started", time_or_null(job.started)},
          {"ended", time_or_null(job.ended)}};
}

Json about(const fleet::Node& node) {
  return {{"id", node.id},
          {"name", node.name},
          {"addr", node.spec.addr},
          {"host_group", node.spec.host_group},
          {"lifecycle", fleet::word(node.status.lifecycle)},
          {"presence", fleet::word(node.status.presence)},
          {"last_seen", time_or_null(node.status.last_seen)}};
}

Json about(const fleet::Cluster& cluster) {
  return {{"id", cluster.id}, {"name", cluster.shown_name()}};
}

}  // namespace

notify::Source::Page Notifications::since(uint64_t seq, size_t limit) const {
  const EventLog::Page page = core_.events().since(seq, limit);
  Page out;
  out.last = page.last;
  out.lost_to = page.gap_to;
  const auto state = core_.state();
  for (const Event& e : page.events) {
    const fleet::Node* node = e.type == "node.presence" ? state->fleet->by_name(e.node) : nullptr;
    out.events.push_back({e.seq, e.time, e.type,
                          node && node->status.applied && !plan::is_shut_down(*node),
                          is_trouble(*state, e), is_routine(*state, e)});
  }
  return out;
}

std::optional<Json> Notifications::describe(uint64_t seq) const {
  const EventLog::Page page = core_.events().since(seq - 1, 1);
  if (page.events.empty() || page.events.front().seq != seq) return std::nullopt;
  const Event& event = page.events.front();
  const auto state = core_.state();
  Json out{{"event", to_json(event)},
           {"cluster", about(state->fleet->cluster)},
           {"text", event_text(*state, event)}};
  if (is_trouble(*state, event)) out["subject"] = subject_of_trouble(*state, event);
  // The job and the node are current, so a retry may say more than the first attempt.
  if (const auto job = state->jobs.find(event.job); job != state->jobs.end())
    out["job"] = about(*job->second);
  if (const fleet::Node* node = state->fleet->by_name(event.node)) out["node"] = about(*node);
  // A new assessment would ask the notifier for its problems, and the notifier is the caller.
  if (const auto last = event.incident != 0 ? health_.last_watched() : nullptr)
    out["health"] = health_view(*last);
  return out;
}

notify::Source::Page AuditSource::since(uint64_t seq, size_t limit) const {
  const AuditEnds ends = core_.audit_log().ends();
  Page out;
  out.last = ends.last;
  if (seq + 1 < ends.first) out.lost_to = ends.first - 1;
  for (uint64_t n = std::max(seq + 1, ends.first); n <= ends.last && out.events.size() < limit; ++n)
    out.events.push_back({n, {}, notify::kAudit});
  return out;
}

std::optional<Json> AuditSource::describe(uint64_t seq) const {
  const auto record = core_.audit_log().record(seq);
  if (!record) return std::nullopt;
  const auto fleet = core_.fleet();
  const auto word = [&](const char* key) { return get_string(*record, key).value_or(""); };
  const std::string statement = std::format("the audit has recorded {} by {} as {}", word("act"),
                                            word("who"), word("outcome"));
  return Json{{"audit", *record},
              {"cluster", about(fleet->cluster)},
              {"text", headline_of(fleet->cluster, statement)}};
}

Json describe_test(const Core& core, const std::string& caller) {
  const auto fleet = core.fleet();
  const Event event{0, core.clock().now(), "test", "", "", "this is a test message from " + caller};
  return {{"event", to_json(event)},
          {"cluster", about(fleet->cluster)},
          {"text", headline_of(fleet->cluster, event.message)}};
}

}  // namespace clusterctl::controller
