#include "job/version_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "base/versions.h"

namespace clusterctl::job {

void refuse_other_version(const Job& job, const StageStatus& stage, StageOutcome& outcome) {
  const std::string& wanted = job.request.version;
  if (wanted.empty() || stage.def.name != plan::stage_name::kVerify) return;
  const std::string& service = job.request.services[0];
  for (const NodeChange& seen : outcome.observations) {
    const auto it = seen.services.find(service);
    const bool failed = std::any_of(outcome.failures.begin(), outcome.failures.end(),
                                    [&](const Failure& f) { return f.node == seen.id; });
    if (failed || it == seen.services.end() || !contains(stage.nodes, seen.id)) continue;
    const std::string& version = it->second.version;
    if (!is_older(version, wanted) && !is_older(wanted, version)) continue;
    outcome.failures.push_back({seen.id, service, "verify",
                                fmt::format("{} has version {}, not {}", service, version, wanted),
                                "check that the node's repository or registry offers this version",
                                ""});
    if (outcome.state == StageState::kSucceeded) outcome.state = StageState::kFailed;
  }
}

}  // namespace clusterctl::job
