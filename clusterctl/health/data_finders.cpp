// Reports the dangers to the data of services. The scheduler's role has judged them on a manager.
#include <map>

#include "health/finders.h"
#include "health/lasting_faults.h"

namespace clusterctl::health {
namespace {

using RiskKind = fleet::DataRisk::Kind;

constexpr size_t kRowsOfOneRisk = 20;
constexpr int kLooksAfterWork = 3;  // By then, the manager has new reports from the nodes.

std::string_view code_of_risk(RiskKind kind) {
  if (kind == RiskKind::kStrayed) return code::kDataLeftBehind;
  return kind == RiskKind::kSplit ? code::kDataSplit : code::kDataNotPinned;
}

}  // namespace

// The findings name no node, because nothing is wrong with it.
void find_data_risks(const Facts& facts, Findings& out) {
  const auto& workloads = facts.looked.workloads;
  if (!workloads) return;
  // While a job moves data there are two copies, and a command could name the wrong node.
  const bool settled =
      facts.now - workloads->observed <= fleet::kManagersAge && facts.busy.empty() &&
      facts.last_work < workloads->observed - facts.looked.interval * kLooksAfterWork;
  if (settled && !workloads->data_failure.empty())
    out.push_back({code::kNotSeen, nullptr, workloads->data_failure});
  std::map<RiskKind, size_t> rows;
  for (const fleet::DataRisk& risk : workloads->risks) {
    Finding finding{code_of_risk(risk.kind), nullptr, risk.message, risk.service, risk.service};
    finding.kept = !settled && risk.kind != RiskKind::kStrayed;
    if (finding.kept && !(was_known(facts, finding) && has_usable_workloads(facts))) continue;
    if (++rows[risk.kind] > kRowsOfOneRisk) {
      finding.subject = "other services";
      finding.advice = "each gets a row with its command as the others are cured";
    } else if (finding.kept) {
      finding.advice = "the command is shown shortly after the job, which may move the service";
    } else {
      finding.command = risk.command;
      finding.advice = risk.first;
      finding.by_hand = !risk.first.empty() && !risk.command.empty();
    }
    out.push_back(std::move(finding));
  }
}

}  // namespace clusterctl::health
