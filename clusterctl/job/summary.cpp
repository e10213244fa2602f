#include "job/summary.h"

#include <algorithm>
#include <array>

#include "base/strings.h"
#include "job/hooks/downtimes.h"
#include "job/hooks/end_check.h"
#include "job/warning_kinds.h"
#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

// This sums up the work of all jobs on one node.
struct NodeEffects {
  size_t packages = 0;
  size_t at_reboot = 0;  // These packages are installed only with the reboot.
  bool rebooted = false, watched = true;
};
using EffectsByName = std::map<std::string, NodeEffects>;

size_t reported_count(const StageStatus& stage, const std::string& id, const char* key) {
  const auto report = stage.reports.find(id);
  if (report == stage.reports.end()) return 0;
  return static_cast<size_t>(std::max<int64_t>(0, get_int(report->second, key).value_or(0)));
}

bool may_stop_workloads(const plan::StageType& type) {
  return type.drains || type.patches || type.falls_silent || type.cuts_power ||
         type.effect == plan::Effect::kInstalls || type.effect == plan::Effect::kUpgrades;
}

void add_node_effects(const Job& job, EffectsByName& effects) {
  const bool reboots = plan::kind_of(job.kind).maintenance == plan::MaintenanceAction::kReboot;
  std::unordered_map<std::string_view, const NodeOutcome*> outcomes;
  for (const NodeOutcome& n : job.nodes) outcomes[n.node] = &n;
  for (const StageStatus& stage : job.stages) {
    if (stage.run.empty() || stage.def.batch == 0 || stage.state == StageState::kSkipped) continue;
    const plan::StageType& type = type_of(stage.def);
    if (!may_stop_workloads(type)) continue;
    // A drain without a deadline watches nothing, and nobody lists containers before a power cut.
    const bool blind = job.request.cut_power || (type.drains && stage.def.vars.drain_deadline == 0);
    for (const std::string& id : stage.nodes) {
      const NodeOutcome* n = outcomes[id];
      if (!n) continue;
      NodeEffects& node = effects[n->name];
      node.watched = node.watched && n->watched && !blind;
      if (type.patches) {
        node.packages += reported_count(stage, id, "count");
        node.at_reboot = std::max(node.at_reboot, reported_count(stage, id, "at_reboot"));
      }
      if (!reboots || !type.falls_silent) continue;
      node.rebooted = stage.state == StageState::kSucceeded ||
                      (stage.state == StageState::kFailed && !has_failed(*n));
    }
  }
  for (const Problem& warning : job.warnings) {
    const auto node = effects.find(warning.node);
    if (warning.code == "not_compared" && node != effects.end()) node->second.watched = false;
  }
}

void list_node_effects(const EffectsByName& effects, Summary& out) {
  for (const auto& [name, node] : effects) {
    (node.watched ? out.watched : out.unwatched).push_back(name);
    if (node.rebooted) out.rebooted.push_back(name);
    const size_t packages = node.packages + (node.rebooted ? node.at_reboot : 0);
    if (packages == 0) continue;
    out.packages = out.packages.value_or(0) + packages;
    out.patched.push_back(name);
  }
}

void fold_warning(const Problem& warning, std::vector<FoldedWarning>& list) {
  auto same = std::ranges::find_if(list, [&](const FoldedWarning& known) {
    return known.problem.code == warning.code && known.problem.message == warning.message;
  });
  if (same == list.end()) same = list.insert(same, {warning, {}});
  if (!warning.node.empty() && !contains(same->nodes, warning.node))
    same->nodes.push_back(warning.node);
}

void sort_warnings(const Job& job, bool is_last, Summary& out) {
  // Such a job leaves its nodes to the next one, which tells how they end.
  const bool continued = !is_last && job.state != State::kSucceeded;
  const bool ended = is_final(job.state);
  const bool returns = std::ranges::any_of(
      job.stages, [](const StageStatus& s) { return s.def.restores && s.def.batch > 0; });
  for (const Problem& warning : job.warnings) {
    const WarningKind kind = kind_of_warning(warning.code);
    const bool is_over = (kind == WarningKind::kForecast && ended) ||
                         (kind == WarningKind::kWhileOut && ended && returns) ||
                         (kind == WarningKind::kUnfinished && continued) ||
                         (kind == WarningKind::kDowntime && !job.downtimes.empty());
    if (is_over) continue;
    const std::string lost(sentence_of_end_check(warning.code));
    if (!lost.empty() && !contains(out.lost_data, lost)) out.lost_data.push_back(lost);
    const bool is_the_error = !lost.empty() && is_last && job.error.starts_with(warning.message);
    if (!is_the_error)
      fold_warning(warning, kind <= WarningKind::kAttention ? out.attention : out.notes);
    out.trouble = out.trouble || kind < WarningKind::kAttention;
  }
}

}  // namespace

Summary summarize(std::span<const Job* const> jobs) {
  Summary out;
  if (jobs.empty()) return out;
  const Job& last = *jobs.back();
  out.ended = is_final(last.state);
  out.succeeded = last.state == State::kSucceeded;
  out.trouble = last.state == State::kFailed || last.state == State::kInterrupted;
  EffectsByName effects;
  for (const Job* job : jobs) {
    add_node_effects(*job, effects);
    for (const Downtime& downtime : job->downtimes) add_downtime(out.downtimes, downtime);
    sort_warnings(*job, job == &last, out);
  }
  if (std::ranges::any_of(last.stages, [](const StageStatus& s) { return type_of(s.def).patches; }))
    out.packages = 0;
  list_node_effects(effects, out);
  std::ranges::stable_sort(out.attention, {},
                           [](const FoldedWarning& w) { return kind_of_warning(w.problem.code); });
  for (const NodeOutcome& n : last.nodes) {
    if (out.ended && n.state == OutcomeState::kUntouched) out.left.push_back(n.name);
  }
  return out;
}

Summary summarize(const Job& job) {
  return summarize(std::array{&job});
}

}  // namespace clusterctl::job
