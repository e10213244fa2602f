#include "job/early_verify.h"

#include <algorithm>

#include "plan/kinds.h"

namespace clusterctl::job {

std::optional<size_t> verify_within(const Job& job, const StageStatus& stage) {
  // A batch keeps its separate verify, which even a cancelled job has to finish.
  if (!installs(stage.def) || stage.def.batch != 0 || stage.undoes()) return std::nullopt;
  auto next = std::ranges::find(job.stages, stage.run, &StageStatus::run);
  if (next != job.stages.end()) ++next;
  if (next == job.stages.end()) return std::nullopt;
  const plan::Stage& verify = next->def;
  const bool same_work = verify.nodes == stage.nodes && verify.services == stage.def.services &&
                         verify.vars.only_services == stage.def.vars.only_services;
  if (!verifies(verify) || is_final(next->state) || !same_work) return std::nullopt;
  return static_cast<size_t>(next - job.stages.begin());
}

}  // namespace clusterctl::job
