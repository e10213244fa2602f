#include "job/rolling/time_gate.h"

#include <algorithm>
#include <format>
#include <map>

#include "base/name_lists.h"
#include "base/time.h"
#include "fleet/conditions.h"
#include "fleet/patch_policy.h"
#include "job/rolling/conditional.h"

namespace clusterctl::job {
namespace {

struct BatchSpan {
  Time from = Time::max(), to = Time::min();
  bool skipped_reboot = false;
};

// Returns the recent batches that have run. Older ones would slow down the steps of a long job.
std::map<int, BatchSpan> recent_batches(const Job& job) {
  constexpr size_t kRecentStages = 2000;
  std::map<int, BatchSpan> out;
  for (size_t i = job.put_aside.count - std::min(job.put_aside.count, kRecentStages);
       i < job.stages.size() && is_final(job.stages[i].state); ++i) {
    const StageStatus& s = job.stages[i];
    if (s.def.batch == 0 || counts_members(s.def)) continue;
    BatchSpan& span = out[s.def.batch];
    if (s.state == StageState::kSkipped && type_of(s.def).falls_silent) span.skipped_reboot = true;
    if (!s.started || !s.ended) continue;
    span.from = std::min(span.from, *s.started);
    span.to = std::max(span.to, *s.ended);
  }
  std::erase_if(out, [](const auto& entry) { return entry.second.to < entry.second.from; });
  return out;
}

std::chrono::seconds slowest_with_margin(const std::map<int, BatchSpan>& batches) {
  std::chrono::milliseconds slowest{1};
  for (const auto& [number, span] : batches) slowest = std::max(slowest, span.to - span.from);
  return std::chrono::ceil<std::chrono::seconds>(slowest + slowest / 4);
}

// A patch has nothing to do on a node without updates. The first stage of a batch asks for those.
bool is_due_like_batch(const Job& job, int batch, const std::string& node) {
  for (const StageStatus& s : job.live_stages()) {
    if (s.def.batch == batch && !counts_members(s.def)) return meets_condition(job, s.def, node);
  }
  return true;
}

bool was_begun_by_lost_leader(const Job& job, const NodeOutcome& n, const fleet::Snapshot& fleet) {
  const auto node = fleet.nodes.find(n.node);
  return !job.continuation.resumed_at.empty() && node != fleet.nodes.end() &&
         fleet::has_condition(node->second.status, fleet::condition::kInterrupted);
}

Problem out_of_time_warning(const Job& job, int batch, const std::vector<std::string>& names) {
  return {kOutOfTime,
          std::format("the job has not begun {}, because a batch may take {} and would not "
                      "finish by its end time",
                      brief_names(names), format_duration(expected_batch_time(job, batch))),
          job.initiator == fleet::kPatchPolicyInitiator
              ? ""
              : std::format("`clusterctl job resume {}` goes on without an end time", job.id),
          ""};
}

}  // namespace

bool ran_out_of_time(const Job& job) {
  return job.request.until && std::ranges::count(job.warnings, kOutOfTime, &Problem::code) > 0;
}

std::optional<std::chrono::seconds> measured_batch_time(const Job& job) {
  const auto batches = recent_batches(job);
  if (std::ranges::all_of(batches, [](const auto& entry) { return entry.second.skipped_reboot; }))
    return std::nullopt;
  return slowest_with_margin(batches);
}

std::chrono::seconds expected_batch_time(const Job& job, int batch) {
  std::chrono::seconds usual{0};
  for (const StageStatus& s : job.live_stages()) {
    if (s.def.batch == batch) usual += std::chrono::seconds(type_of(s.def).seconds);
  }
  return std::max(slowest_with_margin(recent_batches(job)),
                  job.request.batch_time.value_or(measured_batch_time(job).value_or(usual)));
}

Time earliest_batch_start(const Job& job, Time now) {
  if (!job.request.batch_wait) return now;
  const auto batches = recent_batches(job);
  if (batches.empty()) return now;
  const Time last_end = batches.rbegin()->second.to;
  // A clock that was set back must not make the wait much longer.
  const bool is_over = std::chrono::abs(now - last_end) >= *job.request.batch_wait;
  return is_over ? now : last_end + *job.request.batch_wait;
}

bool batch_fits(const Job& job, int batch, Time start) {
  return !job.request.until || start + expected_batch_time(job, batch) <= *job.request.until;
}

bool leave_out_for_time(Job& job, int batch, const fleet::Snapshot& fleet) {
  const auto is_open = [](const NodeOutcome& n) { return n.state < OutcomeState::kSucceeded; };
  // A vendor's tool may need several batches for the same nodes.
  if (std::ranges::any_of(job.nodes, [&](const NodeOutcome& n) { return n.begun && is_open(n); }))
    return false;
  bool ends = true;
  std::vector<std::string> names;
  for (NodeOutcome& n : job.nodes.edit_all()) {
    if (!is_open(n) || !is_due_like_batch(job, batch, n.node)) continue;
    if (was_begun_by_lost_leader(job, n, fleet)) {
      ends = false;
      continue;
    }
    n.state = OutcomeState::kUntouched;
    n.settled = true;
    n.code = kOutOfTime;
    n.message = "it would not have finished by the end time";
    names.push_back(n.name);
  }
  if (!names.empty()) job.warnings.push_back(out_of_time_warning(job, batch, names));
  return ends;
}

}  // namespace clusterctl::job
