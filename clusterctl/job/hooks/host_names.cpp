#include "job/hooks/host_names.h"

#include "plan/rules/host_names.h"

namespace clusterctl::job {

void renew_rename_warning(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                          const catalog::Catalog& catalog) {
  if (!is_check(stage.def)) return;
  std::erase_if(job.warnings, [](const Problem& w) { return w.code == "renamed"; });
  if (auto warning = plan::warn_of_renames(fleet, catalog, job.request, job.as_plan()))
    job.warnings.push_back(std::move(*warning));
}

}  // namespace clusterctl::job
