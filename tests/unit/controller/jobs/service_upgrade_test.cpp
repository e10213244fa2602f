// The version that a service-upgrade wants: set when the job is accepted, taken back for nodes that
// fail, and the cluster's when all have it.
#include <gmock/gmock.h>

#include "controller/fixture.h"
#include "controller/jobs/job_control.h"
#include "controller/state/core.h"

namespace clusterctl::controller {
namespace {

using testing::ElementsAre;
using Versions = std::map<std::string, std::string>;

class ServiceUpgradeTest : public ControllerTest {
 protected:
  ServiceUpgradeTest() {
    add_four();
    add("w2", "10.0.0.12", "service-worker");
    const auto job = run({{"kind", "commission"}, {"nodes", {"m1", "m2", "m3", "w1", "w2"}}});
    EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
    runs_.prepared.clear();
    runs_.scripts["verify"].versions["docker"] = "24.0.7";
  }
  static Json upgrade() {
    return {{"kind", "service-upgrade"},
            {"services", {"docker"}},
            {"version", "24.0"},
            {"skip_backup", true}};
  }
  Json global(const std::string& name) { return c().core().fleet()->globals.value(name, Json()); }
  Versions wanted(const std::string& name) { return node(name).spec.versions; }
  bool drifted() {
    const auto fleet = c().core().fleet();
    for (const auto& [id, node] : fleet->nodes) {
      if (fleet::has_condition(node.status, fleet::condition::kDrifted)) return true;
    }
    return false;
  }
};

TEST_F(ServiceUpgradeTest, TheVersionIsTheClustersWhenAllHaveIt) {
  runs_.hold = true;
  const auto job = submit(upgrade());
  ASSERT_TRUE(job) << job.error().line();
  EXPECT_EQ(wanted("w2"), (Versions{{"docker", "24.0"}})) << "from the moment it is accepted";
  EXPECT_TRUE(global("docker_version").is_null());
  runs_.hold = false;
  const auto done = wait(job->id);
  EXPECT_EQ(done.state, job::State::kSucceeded) << done.error;
  EXPECT_EQ(global("docker_version"), "24.0");
  for (const char* name : {"m1", "m2", "m3", "w1", "w2"}) {
    EXPECT_EQ(wanted(name), Versions{}) << name;
    EXPECT_EQ(node(name).status.applied->versions, Versions{}) << name;
    EXPECT_EQ(lifecycle(name), "Allocated") << name;
  }
  EXPECT_FALSE(drifted());
  restart();
  EXPECT_EQ(global("docker_version"), "24.0");
  EXPECT_FALSE(drifted());
}

TEST_F(ServiceUpgradeTest, ANodeThatFailsIsWantedAsItWas) {
  runs_.scripts["upgrade"].failing["w1"] = "docker: no such package";
  const auto job = run(upgrade());
  EXPECT_EQ(job.state, job::State::kFailed);
  EXPECT_TRUE(global("docker_version").is_null());
  EXPECT_EQ(wanted("m1"), (Versions{{"docker", "24.0"}})) << "it has it";
  EXPECT_EQ(wanted("w1"), Versions{});
  EXPECT_EQ(wanted("w2"), Versions{}) << "its turn never came";
  EXPECT_FALSE(drifted()) << "nobody brings the managers back to the old version";

  runs_.scripts["upgrade"].failing.clear();
  const auto more = resume(job.id);
  ASSERT_TRUE(more) << more.error().line();
  EXPECT_EQ(wait(more->job->id).state, job::State::kSucceeded) << wait(more->job->id).error;
  EXPECT_EQ(global("docker_version"), "24.0");
  EXPECT_EQ(wanted("m1"), Versions{});
}

TEST_F(ServiceUpgradeTest, ACancelledJobWantsNothingAnyMore) {
  runs_.hold = true;
  ASSERT_TRUE(submit({{"kind", "verify"}, {"nodes", {"w1"}}}));
  const auto job = submit(upgrade());
  ASSERT_TRUE(job) << job.error().line();
  ASSERT_TRUE(c().job_control().cancel(job->id, false, kTester));
  EXPECT_EQ(wanted("m1"), Versions{});
  runs_.hold = false;
}

TEST_F(ServiceUpgradeTest, OneNodeAloneKeepsItForItself) {
  Json body = upgrade();
  body["nodes"] = {"w1"};
  ASSERT_EQ(run(body).state, job::State::kSucceeded);
  EXPECT_TRUE(global("docker_version").is_null()) << "the others have another version";
  EXPECT_EQ(wanted("w1"), (Versions{{"docker", "24.0"}}));
  EXPECT_FALSE(drifted());
}

TEST_F(ServiceUpgradeTest, AVersionThatDidNotComeIsAFailure) {
  runs_.scripts["verify"].versions["docker"] = "20.10.24";
  const auto job = run(upgrade());
  EXPECT_EQ(job.state, job::State::kFailed);
  EXPECT_THAT(job.error, testing::HasSubstr("docker has version 20.10.24, not 24.0"));
  EXPECT_EQ(wanted("m1"), Versions{});
}

}  // namespace
}  // namespace clusterctl::controller
