#include "job/rolling/services_gate.h"

#include <gtest/gtest.h>

#include <utility>

#include "job/continue.h"
#include "job/job_json.h"

namespace clusterctl::job {
namespace {

Job reboot_that_has_noted_a_service() {
  Job job;
  job.kind = job.request.kind = "reboot";
  job.state = State::kRunning;
  for (const char* name : {"w1", "w2"}) {
    NodeOutcome node;
    node.node = node.name = name;
    job.nodes.push_back(node);
    job.work.basis.edit()[name] = "digest";
  }
  job.worked.edit()["services"] = {{"db", 1}};
  return job;
}

TEST(ServicesGate, ANodeWhoseServicesNobodyHasSeenAgainIsShownAsFailedAndNotResumed) {
  Job job = reboot_that_has_noted_a_service();
  StageStatus release;
  release.def.name = plan::stage_name::kReleaseServices;
  release.def.batch = 1;
  release.def.restores = release.def.optional = true;
  release.nodes = {"w1"};
  release.state = StageState::kFailed;
  record_what_works(job, release, {});
  job.outcome("w1")->state = OutcomeState::kSucceeded;  // Its batch ends.

  EXPECT_EQ(stop_for_missing_services(job, nullptr).value_or(Stop{}).reason, "not_back");
  const Json shown = to_json(job, {}, std::nullopt).at("nodes").at(0);
  EXPECT_EQ(shown.at("state"), "failed");
  EXPECT_EQ(shown.at("stage"), "release-services");
  EXPECT_EQ(outcome_counts(job), "0 done, 1 failed, 1 untouched");
  EXPECT_EQ(nodes_to_continue(job, {.resume = true}),
            std::vector{std::as_const(job).outcome("w2")});
}

}  // namespace
}  // namespace clusterctl::job
