#include "job/early_verify.h"

#include <algorithm>

#include "plan/kinds.h"

namespace clusterctl::job {

std::optional<size_t> verify_within(const Job& job, const StageStatus& stage) {
  if (!converges(stage.def) || stage.undoes() || !stage.def.about.empty()) return std::nullopt;
  const auto own =
      std::ranges::find(job.stages.rbegin(), job.stages.rend(), stage.run, &StageStatus::run);
  if (own == job.stages.rend() || own == job.stages.rbegin()) return std::nullopt;
  const auto next = own.base();
  const plan::Stage& verify = next->def;
  const bool same_work = verify.nodes == stage.nodes && verify.services == stage.def.services &&
                         verify.vars.only_services == stage.def.vars.only_services &&
                         verify.batch == stage.def.batch && verify.only_if.empty();
  if (!verifies(verify) || is_final(next->state) || !same_work) return std::nullopt;
  return next.index();
}

bool tries_ports(const StageStatus& stage) {
  const bool has_own_run = !stage.run.empty();
  return (type_of(stage.def).tries_ports && has_own_run) ||
         (stage.def.batch != 0 && (converges(stage.def) || !has_own_run));
}

}  // namespace clusterctl::job
