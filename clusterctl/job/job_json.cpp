#include "job/job_json.h"

#include "base/time.h"
#include "base/time_json.h"
#include "job/causes.h"
#include "job/continue.h"
#include "job/hooks/patch.h"
#include "job/outcome.h"
#include "job/summary.h"

namespace clusterctl::job {
namespace {

std::string name_of(const std::string& id, const Job& job, const fleet::Snapshot& fleet) {
  if (const NodeOutcome* outcome = job.outcome(id)) return outcome->name;
  const auto it = fleet.nodes.find(id);
  return it == fleet.nodes.end() ? id : it->second.name;
}

Json problem_json(const Problem& p) {
  return {{"code", p.code}, {"message", p.message}, {"hint", p.hint}, {"node", p.node}};
}

Json problems_json(const std::vector<Problem>& problems) {
  Json out = Json::array();
  for (const Problem& p : problems) out.push_back(problem_json(p));
  return out;
}

Json causes_json(const Job& job, const fleet::Snapshot& fleet) {
  Json out = Json::array();
  for (const CauseGroup& g : group_causes(job, &fleet)) {
    out.push_back({{"line", g.line},
                   {"count", g.nodes.size()},
                   {"nodes", g.nodes},
                   {"code", g.code},
                   {"hint", g.hint}});
  }
  return out;
}

Json stage_view(const StageStatus& stage, const Job& job, const fleet::Snapshot& fleet) {
  Json nodes = Json::array();
  for (const std::string& id : stage.run.empty() ? stage.def.nodes : stage.nodes) {
    nodes.push_back(name_of(id, job, fleet));
  }
  return {{"batch", stage.def.batch},
          {"name", stage.def.name},
          {"run", stage.run},
          {"playbook", stage.def.playbook},
          {"state", to_word(stage.state)},
          {"nodes", nodes},
          {"started", time_or_null(stage.started)},
          {"ended", time_or_null(stage.ended)}};
}

Json outcome_view(const NodeOutcome& n) {
  Json out{{"node", n.node},       {"name", n.name},       {"state", to_word(shown_state(n))},
           {"stage", n.stage},     {"service", n.service}, {"task", n.task},
           {"message", n.message}, {"hint", n.hint},       {"code", n.code},
           {"cleanup", n.cleanup}};
  if (!n.comparison) return out;
  out["up_to_date"] = is_up_to_date(n);
  out["differences"] = Json::array();
  for (const auto& [service, message] : n.comparison->differences)
    out["differences"].push_back({{"service", service}, {"message", message}});
  return out;
}

}  // namespace

Json to_json(const Job& job, const fleet::Snapshot& fleet, const std::optional<Conflict>& waiting) {
  Json out{{"id", job.id},
           {"kind", job.kind},
           {"title", job.title},
           {"initiator", job.initiator},
           {"state", to_word(job.state)},
           {"cancel_requested", job.cancel_requested},
           {"pause_requested", job.pause.requested},
           {"paused", time_or_null(job.pause.since)},
           {"continues", job.continuation.continues},
           {"continued_by", job.continuation.continued_by},
           {"resumable", continuable(job)},
           {"resumable_until", time_or_null(continuable_until(job))},
           {"reason", job.reason},
           {"error", job.error},
           {"hint", job.hint},
           {"request", plan::to_json(job.request)},
           {"created", format_time(job.created)},
           {"started", time_or_null(job.started)},
           {"ended", time_or_null(job.ended)},
           {"resource_version", job.resource_version},
           {"problems", problems_json(job.problems)},
           {"warnings", problems_json(all_warnings(job))}};
  out["summary"] = to_json(summarize(job));
  out["stages"] = Json::array();
  for (const StageStatus& stage : job.stages)
    out["stages"].push_back(stage_view(stage, job, fleet));
  if (!job.freed.empty()) out["freed"] = problems_json(job.freed);
  if (!job.work.later.empty()) out["later"] = job.work.later.size();
  out["nodes"] = Json::array();
  for (const NodeOutcome& n : job.nodes) out["nodes"].push_back(outcome_view(n));
  out["causes"] = causes_json(job, fleet);
  out["undo"] = Json::array();
  for (const UndoEntry& e : job.undo_steps) {
    out["undo"].push_back({{"node", name_of(e.node, job, fleet)},
                           {"what", e.what},
                           {"from", e.from},
                           {"to", e.to},
                           {"state", to_word(e.state)}});
  }
  if (waiting) {
    out["waiting"] = {{"job", waiting->job},
                      {"node", waiting->node.empty() ? "" : name_of(waiting->node, job, fleet)},
                      {"reason", waiting->reason},
                      {"since", format_time(job.pause.since.value_or(job.created))}};
  }
  return out;
}

}  // namespace clusterctl::job
