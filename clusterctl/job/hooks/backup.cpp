#include "job/hooks/backup.h"

#include <fmt/format.h>

#include <algorithm>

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
  job.error = fmt::format("the backup failed, so nothing was {}: {}", kind.done, job.error);
  job.hint += job.hint.empty() ? "" : "; ";
  job.hint += fmt::format("--skip-backup {} without a backup", kind.does);
}

}  // namespace clusterctl::job
