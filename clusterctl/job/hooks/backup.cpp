#include "job/hooks/backup.h"

#include <algorithm>
#include <format>

#include "job/causes.h"
#include "plan/kinds.h"

namespace clusterctl::job {

bool owes_backup(const Job& job) {
  return std::ranges::any_of(job.stages, [](const StageStatus& s) {
    return type_of(s.def).copies_data && s.state != StageState::kSucceeded;
  });
}

bool backup_has_failed(const Job& job) {
  return std::ranges::any_of(job.stages, [](const StageStatus& s) {
    return type_of(s.def).copies_data &&
           (s.state == StageState::kFailed || s.state == StageState::kInterrupted);
  });
}

bool opens_repository(const Job& job) {
  return std::ranges::any_of(job.stages,
                             [](const StageStatus& s) { return type_of(s.def).opens_repository; });
}

bool has_failed_only_in_volumes(const Job& job) {
  if (job.state != State::kFailed || !plan::kind_of(job.kind).only_saves || owes_backup(job))
    return false;
  bool has_failed_there = false;
  for (const StageStatus& s : job.stages) {
    if (s.state == StageState::kSucceeded || s.state == StageState::kSkipped) continue;
    if (!type_of(s.def).opens_repository) return false;
    has_failed_there = true;
  }
  return has_failed_there;
}

std::optional<Stop> stop_before_backup(const Job& job, const StageStatus& next) {
  if (!type_of(next.def).copies_data || !next.run.empty()) return std::nullopt;
  if (auto stop = too_many_failures(job)) return stop;
  for (const std::string& id : next.def.nodes) {
    const NodeOutcome* n = job.outcome(id);
    if (n && has_failed(*n))
      return Stop{"node_failed", cause_line(*n) + "; the backup needs that node", n->hint};
  }
  return std::nullopt;
}

void explain_failed_backup(Job& job) {
  const plan::Kind& kind = plan::kind_of(job.kind);
  if (!kind.takes.has(&plan::Request::skip_backup) || !backup_has_failed(job)) return;
  job.error = std::format("the backup failed, so nothing was {}: {}", kind.done, job.error);
  job.hint += job.hint.empty() ? "" : "; ";
  job.hint += std::format("--skip-backup {} without a backup", kind.does);
}

}  // namespace clusterctl::job
