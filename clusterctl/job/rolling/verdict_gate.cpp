#include "job/rolling/verdict_gate.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"

namespace clusterctl::job {

std::vector<Trouble> new_troubles(const Job& job, std::vector<Trouble> now) {
  std::erase_if(now, [&](const Trouble& trouble) {
    const NodeOutcome* n = job.outcome(trouble.node);
    return !trouble.stops_jobs || (n && has_failed(*n)) ||
           (job.troubles_before && job.troubles_before->contains(trouble.key));
  });
  return now;
}

Stop stop_for_troubles(const Job& job, const std::vector<Trouble>& troubles) {
  return {
      "cluster_unhealthy", "the cluster has got worse since the job began: " + troubles[0].line,
      std::format("`clusterctl health` shows the fix; `clusterctl job resume {}` goes on", job.id)};
}

bool ends_canaries(Job& job) {
  if (job.request.canary == 0 || std::ranges::count(job.warnings, "canary", &Problem::code) > 0)
    return false;
  std::vector<std::string> names;
  for (const NodeOutcome& n : job.nodes) {
    if (n.begun) names.push_back(n.name);
  }
  if (std::ssize(names) < job.request.canary) return false;
  job.warnings.push_back(
      {"canary", std::format("the job has paused after {}", brief_names(names)),
       std::format("`clusterctl job resume {0}` goes on, and `clusterctl job cancel {0}` ends it",
                   job.id),
       ""});
  return true;
}

}  // namespace clusterctl::job
