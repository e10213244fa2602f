#include "job/fence.h"

#include <set>
#include <string_view>

#include "job/causes.h"
#include "job/run_hosts.h"

namespace clusterctl::job {
namespace {

constexpr size_t kMaxFenceRuns = 100;

void add_broken_runs(const Job& job, std::set<std::string>& runs) {
  for (const StageStatus& s : job.live_stages()) {
    if (s.state == StageState::kInterrupted || s.state == StageState::kCancelled)
      runs.insert(s.run);
  }
}

}  // namespace

std::vector<std::string> fence_runs(const Context& context, const Job& job,
                                    const StageStatus& stage) {
  std::set<std::string> runs;
  add_broken_runs(job, runs);
  if (const auto before = context.environment.current(job.continuation.continues))
    add_broken_runs(*before, runs);
  const auto fleet = context.environment.fleet();
  for (const std::string& id : stage.nodes) {
    const auto node = fleet->nodes.find(id);
    if (node == fleet->nodes.end()) continue;
    runs.insert(node->second.status.fence_runs.begin(), node->second.status.fence_runs.end());
  }
  runs.erase(stage.run);
  runs.erase("");
  std::vector<std::string> out(runs.rbegin(), runs.rend());  // newest first: ids sort by time
  if (out.size() > kMaxFenceRuns) out.resize(kMaxFenceRuns);
  return out;
}

void note_fences(const StageStatus& stage, bool complete, StageOutcome& outcome) {
  if (!hosts_of(stage.def).contacts_nodes) return;
  const bool broke_off = !complete || outcome.state == StageState::kInterrupted ||
                         outcome.state == StageState::kCancelled;
  const std::set<std::string_view> targets(stage.nodes.begin(), stage.nodes.end());
  std::set<std::string_view> failed, refused;
  for (const Failure& failure : outcome.failures) {
    failed.insert(failure.node);
    if (answers_and_refuses(failure.code)) refused.insert(failure.node);
  }
  for (NodeChange& change : outcome.observations) {
    if (!targets.count(change.id)) continue;
    // A connection that was lost in the middle leaves the remote half of its task behind as well.
    const bool lost =
        change.presence == fleet::Presence::kDisappeared || refused.count(change.id) != 0;
    if (!type_of(stage.def).fences) {
      if (broke_off) change.needs_fence = stage.run;
    } else if (broke_off || lost) {
      change.needs_fence = stage.run;
    } else if (!failed.count(change.id)) {
      change.fenced = stage.fences;
    }
  }
}

}  // namespace clusterctl::job
