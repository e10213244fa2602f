#include "job/hooks/version_check.h"

#include <gtest/gtest.h>

#include "job/result_checks.h"
#include "plan/plan_fixture.h"

namespace clusterctl::job {
namespace {

// Failures of a verify stage in which n1 reports this version of docker.
std::vector<Failure> failures(const std::string& seen, const std::string& wanted,
                              const std::string& stage_name = "verify") {
  Job job;
  job.request.services = {"docker"};
  job.request.version = wanted;
  StageStatus stage;
  stage.def.name = stage_name;
  stage.nodes = {"n1"};
  StageOutcome outcome;
  for (const char* id : {"n1", "peer"}) {
    NodeChange change;
    change.id = id;
    change.services["docker"].version = seen;
    outcome.observations.push_back(change);
  }
  check_result(job, stage, {}, plan::test_catalog(), outcome);
  EXPECT_EQ(outcome.state == StageState::kFailed, !outcome.failures.empty());
  return outcome.failures;
}

TEST(WantedVersion, AnotherVersionIsAFailure) {
  const auto older = failures("20.10.24+dfsg1", "24.0");
  ASSERT_EQ(older.size(), 1U) << "not for the peer";
  EXPECT_EQ(older[0].node, "n1");
  EXPECT_EQ(older[0].service, "docker");
  EXPECT_EQ(older[0].message, "docker has version 20.10.24+dfsg1, not 24.0");
  EXPECT_EQ(failures("25.0.1", "24.0").size(), 1U);
}

TEST(WantedVersion, WhatBeginsLikeItIsIt) {
  EXPECT_TRUE(failures("24.0.7", "24.0").empty());
  EXPECT_TRUE(failures("24.0.7", "5:24.0.7-1").empty());
  EXPECT_TRUE(failures("", "24.0").empty()) << "it does not say";
  EXPECT_TRUE(failures("20.10", "24.0", "upgrade").empty());
  EXPECT_TRUE(failures("20.10", "").empty()) << "an update";
}

}  // namespace
}  // namespace clusterctl::job
