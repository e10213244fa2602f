#include "job/result_checks.h"

#include <array>

#include "job/adopted_health.h"
#include "job/hardware_fit.h"
#include "job/own_host.h"
#include "job/version_check.h"

namespace clusterctl::job {
namespace {

struct Checked {
  const Job& job;
  const StageStatus& stage;
  const fleet::Snapshot& fleet;
  const catalog::Catalog& catalog;
  StageOutcome& outcome;
};

struct ResultCheck {
  plan::Proof proof;
  void (*apply)(const Checked&);
};

constexpr std::array kResultChecks{
    ResultCheck{plan::Proof::kFindings,
                [](const Checked& c) { refuse_own_host(c.job, c.stage, c.fleet, c.outcome); }},
    ResultCheck{
        plan::Proof::kFindings,
        [](const Checked& c) { refuse_machines(c.job, c.stage, c.fleet, c.catalog, c.outcome); }},
    ResultCheck{plan::Proof::kHealth,
                [](const Checked& c) { refuse_other_version(c.job, c.stage, c.outcome); }},
    ResultCheck{plan::Proof::kHealth,
                [](const Checked& c) { tolerate_unhealthy_members(c.job, c.stage, c.outcome); }},
};

}  // namespace

void check_result(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                  const catalog::Catalog& catalog, StageOutcome& outcome) {
  for (const ResultCheck& check : kResultChecks) {
    if (check.proof == type_of(stage.def).proof) check.apply({job, stage, fleet, catalog, outcome});
  }
}

}  // namespace clusterctl::job
