#include "controller/state/audit_record.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/digest.h"
#include "base/mask.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/state/audit_words.h"
#include "controller/state/change.h"
#include "job/hooks/power.h"
#include "job/outcome.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMaxAuditText = 1000, kMaxNodeBytes = 64 << 10;

std::string audit_text(std::string_view text) {
  return truncate_utf8(one_line(mask_tokens(text)), kMaxAuditText);
}

AuditEntry entry_of_job(const job::Job& job, Trace trace, std::string what, std::string outcome) {
  return {.who = job.initiator,
          .trace = std::move(trace),
          .act = job.kind,
          .what = std::move(what),
          .job = job.id,
          .reason = job.request.reason,
          .outcome = std::move(outcome)};
}

// The nodes of a job may end differently, so each of their outcomes gets an entry.
void add_end_of_job(const job::Job& job, const Change& change, const Trace& trace,
                    std::vector<AuditEntry>& out) {
  std::string what = job.title;
  if (job.state == job::State::kFailed) what += std::format(" (the job failed: {})", job.reason);
  if (job.chain.removes && !change.removed_nodes.empty()) what += "; the nodes are removed";
  std::map<std::pair<std::string_view, std::string>, AuditEntry> by_outcome;
  const auto entry = [&](std::string_view outcome, const std::string& power) -> AuditEntry& {
    const auto [it, is_new] = by_outcome.try_emplace({outcome, power});
    if (is_new) {
      it->second = entry_of_job(job, trace, power.empty() ? what : what + "; the machine " + power,
                                std::string(outcome));
    }
    return it->second;
  };
  for (const job::NodeOutcome& n : job.nodes) {
    const bool ended = n.state >= job::OutcomeState::kSucceeded;
    const std::string power =
        job.state == job::State::kSucceeded ? "" : job::power_note(job, n.node);
    entry(ended ? to_word(job::shown_state(n)) : to_word(job.state), power)
        .nodes.emplace_back(n.name, n.node);
  }
  if (job.nodes.empty()) entry(to_word(job.state), "");
  for (auto& [outcome, one] : by_outcome) out.push_back(std::move(one));
}

// Leaves out the nodes of new jobs, which have entries of their own.
void add_changed_nodes(const State& before, const Change& change, AuditEntry& entry) {
  std::set<std::pair<std::string, std::string>> nodes;
  std::set<std::string_view> in_new_jobs;
  for (const auto& [id, job] : change.jobs) {
    const bool is_new = !before.jobs.contains(id);
    if (!is_new && change.jobs.contains(job.continuation.continued_by)) continue;
    if (!is_new) entry.job = id;
    for (const job::NodeOutcome& n : job.nodes) {
      if (is_new) in_new_jobs.insert(n.node);
      if (!is_new) nodes.emplace(n.name, n.node);
    }
  }
  const auto& known = before.fleet->nodes;
  for (const auto& [id, node] : change.nodes) {
    // A plan may change a node's record and also queue a job for it.
    if (in_new_jobs.contains(id) && change.plans.empty()) continue;
    nodes.emplace(node.name, id);
    if (const auto old = known.find(id); old != known.end()) nodes.emplace(old->second.name, id);
  }
  for (const std::string& id : change.removed_nodes) {
    if (const auto old = known.find(id); old != known.end()) nodes.emplace(old->second.name, id);
  }
  entry.nodes.assign(nodes.begin(), nodes.end());
}

bool queues_only_a_job(const State& before, const Change& change) {
  const auto is_new = [&](const auto& entry) { return !before.jobs.contains(entry.first); };
  const auto is_of_job = [](const Event& event) { return event.type == "job.queued"; };
  return change.plans.empty() && std::ranges::any_of(change.jobs, is_new) &&
         std::ranges::all_of(change.events, is_of_job);
}

}  // namespace

AuditEntry audit_entry_of(const Caller& caller, std::string what) {
  const std::string& route = caller.trace().route;
  return {.who = caller.name(),
          .trace = caller.trace(),
          .act = act_of_route(route),
          .what = std::move(what),
          .reason = caller.reason()};
}

std::vector<AuditEntry> audit_entries_of(const State& before, const Change& change,
                                         const Caller& caller, const JobTraces& traces) {
  std::vector<AuditEntry> out;
  if (caller.is_person() && change.audit.empty() && !queues_only_a_job(before, change)) {
    AuditEntry& entry = out.emplace_back(audit_entry_of(caller, change_in_words(before, change)));
    add_changed_nodes(before, change, entry);
    const auto is_refusal = [](const Event& event) { return event.type.ends_with("_refused"); };
    if (std::ranges::any_of(change.events, is_refusal)) entry.outcome = "refused";
  }
  for (const auto& [id, job] : change.jobs) {
    const auto was = before.jobs.find(id);
    if (was == before.jobs.end()) {
      // A job that a new leader resumes by itself still serves the first request.
      const auto first = traces.find(job.continuation.continues);
      const bool inherits = !caller.is_person() && first != traces.end();
      AuditEntry& entry = out.emplace_back(entry_of_job(
          job, inherits ? first->second : caller.trace(), job_with_options(job), "queued"));
      for (const job::NodeOutcome& n : job.nodes) entry.nodes.emplace_back(n.name, n.node);
    } else if (job::is_final(job.state) && !job::is_final(was->second->state)) {
      const auto trace = traces.find(id);
      add_end_of_job(job, change, trace == traces.end() ? Trace{} : trace->second, out);
    }
  }
  return out;
}

std::vector<AuditEntry> split_by_size(AuditEntry entry) {
  const auto nodes = std::exchange(entry.nodes, {});
  std::vector<AuditEntry> out{entry};
  size_t bytes = 0;
  for (const auto& node : nodes) {
    if (bytes > kMaxNodeBytes) {
      out.push_back(entry);
      bytes = 0;
    }
    bytes += node.first.size() + node.second.size() + std::string_view(R"("","",)").size();
    out.back().nodes.push_back(node);
  }
  return out;
}

Json audit_record(const AuditEntry& entry, uint64_t number, Time time,
                  const std::string& previous) {
  Json out{{"v", 1},
           {"number", number},
           {"time", format_time(time)},
           {"who", audit_text(entry.who)},
           {"login", entry.trace.login},
           {"token", entry.trace.token},
           {"role", entry.trace.role},
           {"from", entry.trace.from},
           {"request", entry.trace.request},
           {"route", audit_text(entry.trace.route)},
           {"act", audit_text(entry.act)},
           {"what", audit_text(entry.what)},
           {"nodes", Json::array()},
           {"node_ids", Json::array()},
           {"job", entry.job},
           {"reason", audit_text(entry.reason)},
           {"outcome", entry.outcome},
           {"count", entry.count},
           {"previous", previous}};
  for (const auto& [name, id] : entry.nodes) {
    out["nodes"].push_back(name);
    if (!id.empty()) out["node_ids"].push_back(id);
  }
  out["hash"] = audit_hash(out);
  return out;
}

Trace trace_of_record(const Json& record) {
  const auto text = [&](std::string_view key) { return get_string(record, key).value_or(""); };
  return {text("login"), text("token"), text("role"), text("from"), text("request"), text("route")};
}

std::string audit_hash(Json record) {
  record.erase("hash");
  return sha256_hex(dump_json(record));
}

}  // namespace clusterctl::controller
