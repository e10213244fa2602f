#include "controller/health/under_work.h"

#include <algorithm>

#include "job/locks.h"

namespace clusterctl::controller {
namespace {

// The nodes of the latest change stay busy during the stages that only look at its result.
void add_busy_nodes(const job::Job& job, std::set<std::string>& busy) {
  const job::StageStatus* latest = nullptr;
  for (const job::StageStatus& stage : job.stages) {
    if (!stage.started || plan::is_read_only(stage.def) || type_of(stage.def).runs_beside) continue;
    if (!latest || stage.started >= latest->started) latest = &stage;
  }
  if (!latest) return;
  busy.insert(latest->nodes.begin(), latest->nodes.end());
  busy.insert(latest->def.about.begin(), latest->def.about.end());
}

}  // namespace

UnderWork under_work(const State& state) {
  UnderWork out;
  for (const auto& [id, job] : state.jobs) {
    if (job->started && job->ended > out.last_end && !job::read_only(*job))
      out.last_end = job->ended;
    if (job::is_final(job->state) || job::read_only(*job) || job::runs_beside(*job)) continue;
    const bool running = job->state == job::State::kRunning;
    for (const job::NodeOutcome& n : job->nodes) {
      out.awaited.insert(n.node);
      const auto node = state.fleet->nodes.find(n.node);
      if (!running || node == state.fleet->nodes.end()) continue;
      const fleet::Lifecycle lifecycle = node->second.status.lifecycle;
      const bool in_batch = n.begun && n.state == job::OutcomeState::kRunning;
      if (in_batch || lifecycle == fleet::Lifecycle::kProvisioning ||
          lifecycle == fleet::Lifecycle::kCancelled)
        out.busy.insert(n.node);
    }
    if (running) add_busy_nodes(*job, out.busy);
  }
  return out;
}

bool jobs_ran_since(const State& state, Time time) {
  return std::ranges::any_of(state.jobs, [time](const auto& entry) {
    const job::Job& job = *entry.second;
    return job.state == job::State::kRunning || (job.started && job.ended >= time);
  });
}

}  // namespace clusterctl::controller
