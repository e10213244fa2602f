#include "job/hooks/early_activation.h"

#include <algorithm>
#include <format>

#include "job/early_verify.h"
#include "job/hooks/moved_tasks.h"
#include "job/hooks/survey.h"
#include "job/rolling/conditional.h"
#include "job/undo.h"
#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

using fleet::Availability;

bool runs_verification(const Job& job, const StageStatus& stage) {
  return !stage.added_to_undo && (verifies(stage.def) || verify_within(job, stage));
}

// Returns the stage that gives the nodes of this one their availability back.
const StageStatus* way_back_after(const Job& job, const StageStatus& stage) {
  for (size_t i = job.index_of(stage) + 1; i < job.stages.size(); ++i) {
    const StageStatus& later = job.stages.at(i);
    if (later.def.batch != stage.def.batch || later.added_to_undo || drains(later.def)) break;
    if (!later.def.availability.empty()) return is_final(later.state) ? nullptr : &later;
  }
  return nullptr;
}

// A drain reports the time at which each service that could not move has lost its last task, or 0.
bool has_stopped_a_service(const Json& departure) {
  return std::ranges::any_of(departure.value("awaits", Json::object()), [](const Json& since) {
    return since.is_number() && since.get<double>() > 0;
  });
}

}  // namespace

bool keeps_service_waiting(const Job& job, const StageStatus& stage) {
  const auto has_stopped = [](const auto& entry) { return has_stopped_a_service(entry.second); };
  return stage.def.batch > 0 && std::ranges::any_of(job.live_stages(), [&](const StageStatus& s) {
           return s.def.batch == stage.def.batch && drains(s.def) &&
                  std::ranges::any_of(s.reports, has_stopped);
         });
}

Json variables_of_early_activation(const JobEnvironment& environment, const Job& job,
                                   const StageStatus& stage) {
  Json out = Json::object();
  if (!type_of(stage.def).falls_silent && !runs_verification(job, stage)) return out;
  const StageStatus* const back = way_back_after(job, stage);
  if (!back) return out;
  const auto fleet = environment.fleet();
  for (const std::string& id : stage.nodes) {
    const auto node = fleet->nodes.find(id);
    const auto wanted = back->def.availability.find(id);
    if (node == fleet->nodes.end() || wanted == back->def.availability.end()) continue;
    if (wanted->second == Availability::kActive && meets_condition(job, back->def, id) &&
        availability_during(job, stage, node->second) == Availability::kDrain &&
        has_stopped_a_service(departure_of(environment, job, back->def, id)))
      out["clusterctl_awaited"].push_back(node->second.name);
  }
  if (!out.empty() && plan::kind_of(job.kind).maintenance == plan::MaintenanceAction::kReboot)
    out["clusterctl_has_restarted"] = true;
  return out;
}

void record_early_activation(Job& job, const EndedRun& run, StageOutcome& outcome) {
  if (!verifies(run.stage.def) && !converges(run.stage.def)) return;
  for (NodeChange& seen : outcome.observations) {
    const NodeOutcome* n = job.outcome(seen.id);
    const Json* fact = n ? run.result.fact(n->name, "clusterctl_scheduling") : nullptr;
    if (!fact || get_string(*fact, "availability") != "active") continue;
    add_task_warnings(job, *fact, n->name);
    // Without a drain of this job, the node's record has the drain.
    const bool has_drained = note_availability_instead(job, seen.id, Availability::kActive);
    if (!has_drained) note_activation(job, seen.id);
    if (!has_drained || n->was_out) seen.applied_availability = Availability::kActive;
  }
}

bool was_activated_early(const Job& job, const std::string& node) {
  return reached_availability(job, node, Availability::kDrain) == Availability::kActive;
}

void warn_of_active_maintenance(Job& job, const fleet::Snapshot& fleet,
                                const std::vector<NodeChange>& changes) {
  const bool exits = plan::kind_of(job.kind).maintenance == plan::MaintenanceAction::kExit;
  for (const NodeChange& change : changes) {
    const fleet::Node& node = fleet.nodes.at(change.id);
    const auto& stay = change.maintenance ? *change.maintenance : node.status.maintenance;
    const Availability now = change.applied_availability.value_or(plan::last_availability(node));
    if (!stay || now != Availability::kActive || !(exits || was_activated_early(job, node.id)))
      continue;
    job.warnings.push_back(
        {"runs_tasks",
         std::format("{} runs its tasks again, since the fault does not harm them", node.name),
         std::format("`clusterctl node maintenance enter {}` drains it, if the repair needs that",
                     node.name),
         node.name});
  }
}

}  // namespace clusterctl::job
