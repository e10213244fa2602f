#include "job/hooks/version_check.h"

#include <algorithm>
#include <format>
#include <optional>

#include "base/strings.h"
#include "base/versions.h"
#include "fleet/warnings.h"

namespace clusterctl::job {
namespace {

std::optional<Failure> differs_from_request(const Job& job, const NodeChange& seen) {
  const std::string& wanted = job.request.version;
  if (wanted.empty()) return std::nullopt;
  const std::string& service = job.request.services[0];
  const auto it = seen.services.find(service);
  if (it == seen.services.end()) return std::nullopt;
  const std::string& version = it->second.version;
  if (!is_older(version, wanted) && !is_older(wanted, version)) return std::nullopt;
  return Failure{seen.id, service, "verify",
                 std::format("{} has version {}, not {}", service, version, wanted),
                 "check that the node's repository or registry offers this version"};
}

// Another version is only drift, unless the job should have installed the wanted one.
std::optional<Failure> differs_after_converge(const Job& job, const NodeChange& seen) {
  for (const fleet::WarningReport& report : seen.warnings) {
    const auto warning =
        std::ranges::find(report.warnings, fleet::kOtherVersionWarning, &fleet::Warning::code);
    if (warning == report.warnings.end()) continue;
    const bool converged = std::ranges::any_of(job.live_stages(), [&](const StageStatus& s) {
      return installs(s.def) && contains(s.nodes, seen.id);
    });
    if (converged)
      return Failure{seen.id, report.service, "verify", warning->message, warning->hint};
  }
  return std::nullopt;
}

}  // namespace

void refuse_other_version(const Job& job, const StageStatus& stage, StageOutcome& outcome) {
  if (stage.added_to_undo) return;  // A rollback brings the former version.
  for (const NodeChange& seen : outcome.observations) {
    auto failure = differs_from_request(job, seen);
    if (!failure) failure = differs_after_converge(job, seen);
    if (!failure || !contains(stage.nodes, seen.id) ||
        std::ranges::count(outcome.failures, seen.id, &Failure::node) > 0)
      continue;
    outcome.failures.push_back(std::move(*failure));
    if (outcome.state == StageState::kSucceeded) outcome.state = StageState::kFailed;
  }
}

}  // namespace clusterctl::job
