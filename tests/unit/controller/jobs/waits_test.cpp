// What was true before a wait need not be true after it: majorities, and the managers that a job
// goes through.
#include <gmock/gmock.h>

#include "controller/fixture.h"
#include "controller/jobs/job_control.h"
#include "controller/nodes/nodes.h"
#include "controller/state/core.h"
#include "fakes/pause.h"

namespace clusterctl::controller {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class WaitsTest : public ControllerTest {
 protected:
  WaitsTest() {
    add_four();
    for (int i = 2; i <= 3; ++i)
      add("w" + std::to_string(i), "10.0.0.1" + std::to_string(i), "service-worker");
    add("m4", "10.0.0.4", "service-master");
    const auto job = run({{"kind", "commission"}, {"nodes", {"m1", "m2", "m3", "w1", "w2"}}});
    EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
    runs_.prepared.clear();
    runs_.starts = 0;
  }

  template <typename Condition>
  void until(Condition condition) {
    while (!condition()) fakes::pause();
  }
  void until_started(int starts) {
    until([&] { return runs_.starts >= starts; });
  }
  void pause(const std::string& id) {
    until([&] { return !c().core().job(id)->stages[0].run.empty(); });
    ASSERT_TRUE(c().job_control().pause(id, kTester));
    runs_.hold = false;
    until([&] { return c().core().job(id)->state == job::State::kPaused; });
  }
  // The first observation sees all managers, those after it do not see m2.
  void lose_m2_after_the_first_look() {
    runs_.on_end = [this](const run::RunSpec& spec) {
      if (spec.stage == "observe") runs_.scripts["observe"].unreachable.insert("m2");
    };
  }
  void expect_nothing_done(const job::Job& ended) {
    EXPECT_EQ(ended.reason, "quorum_lost") << ended.kind << ": " << ended.error;
    EXPECT_THAT(ended.error, HasSubstr("nothing was changed")) << ended.kind;
    for (const std::string stage : {"site", "cleanup", "reboot", "step-down", "pause", "drain"})
      EXPECT_THAT(runs_.stages(), Not(Contains(stage))) << ended.kind;
    EXPECT_EQ(lifecycle("m3"), "Allocated") << ended.kind;
  }
  std::string peer(const std::string& stage) {
    const Json vars = runs_.inventory(stage)["all"]["vars"];
    const Json peer = vars.value("clusterctl_peer", Json());
    if (peer.is_object()) return peer.value("__ansible_unsafe", "");
    return peer.is_string() ? peer.get<std::string>() : "";
  }

  const Json remove_m3_{{"kind", "decommission"}, {"nodes", {"m3"}}};
};

TEST_F(WaitsTest, APausedJobLooksAgainBeforeItsFirstChange) {
  for (const std::string kind : {"decommission", "maintenance-enter"}) {
    lose_m2_after_the_first_look();
    runs_.hold = true;
    const auto job = submit({{"kind", kind}, {"nodes", {"m3"}}});
    ASSERT_TRUE(job) << job.error().line();
    pause(job->id);
    ASSERT_TRUE(resume(job->id));
    expect_nothing_done(wait(job->id));
    EXPECT_THAT(runs_.stages(), ElementsAre("observe", "observe"));
    runs_.scripts["observe"].unreachable.clear();
    runs_.on_end = nullptr;
    ASSERT_EQ(run({{"kind", "observe"}}).state, job::State::kSucceeded);
    runs_.prepared.clear();
  }
}

TEST_F(WaitsTest, ThatAllIsWellIsSeenAgainToo) {
  runs_.hold = true;
  const auto job = submit(remove_m3_);
  pause(job->id);
  ASSERT_TRUE(resume(job->id));
  EXPECT_EQ(wait(job->id).state, job::State::kSucceeded);
  EXPECT_THAT(runs_.stages(), ElementsAre("observe", "observe", "move-data", "handover", "drain",
                                          "cleanup", "observe"));
}

// An observation that an earlier daemon began is as old as that daemon.
TEST_F(WaitsTest, EveryKindThatStopsManagersLooksAgainAfterARestart) {
  const std::vector<Json> bodies{remove_m3_,
                                 {{"kind", "demote"}, {"nodes", {"m3"}}},
                                 {{"kind", "promote"}, {"nodes", {"w1"}}},
                                 {{"kind", "commission"}, {"nodes", {"m4"}}},
                                 {{"kind", "replace"}, {"nodes", {"m3"}}, {"with", "m4"}},
                                 {{"kind", "reboot"}, {"nodes", {"m3"}}},
                                 {{"kind", "maintenance-enter"}, {"nodes", {"m3"}}}};
  for (const Json& body : bodies) {
    runs_.hold = true;
    runs_.on_begin = [this](const run::RunSpec& spec) {
      if (spec.stage == "observe") runs_.hold = true;
    };
    const auto job = submit(body);
    ASSERT_TRUE(job) << body << job.error().line();
    until_started(1);
    if (runs_.stages() == std::vector<std::string>{"check"}) {
      runs_.hold = false;
      until_started(2);
      until([&] { return runs_.hold.load(); });
    }
    controller_->stop();
    runs_.on_begin = nullptr;
    lose_m2_after_the_first_look();
    runs_.hold = false;
    restart();
    expect_nothing_done(wait(job->id));
    runs_.on_end = nullptr;
    runs_.scripts["observe"].unreachable.clear();
    ASSERT_EQ(run({{"kind", "observe"}}).state, job::State::kSucceeded);
    runs_.prepared.clear();
    runs_.starts = 0;
  }
}

TEST_F(WaitsTest, ACheckThatAnEarlierDaemonBeganDoesNotReplaceTheObservation) {
  runs_.hold = true;
  const auto job =
      submit({{"kind", "update"}, {"nodes", {"m3"}}, {"vars", {{"docker_version", "24"}}}});
  ASSERT_TRUE(job) << job.error().line();
  until_started(1);
  controller_->stop();
  runs_.scripts["observe"].unreachable.insert("m2");
  runs_.hold = false;
  restart();
  expect_nothing_done(wait(job->id));
}

TEST_F(WaitsTest, AfterALongStageTheMajorityIsLookedAtAgain) {
  const Json update{{"kind", "update"}, {"nodes", {"m3"}}, {"vars", {{"docker_version", "24"}}}};
  runs_.scripts["handover"].before = [&] { clock_.advance(std::chrono::minutes(5)); };
  EXPECT_EQ(run(update).state, job::State::kSucceeded);
  EXPECT_THAT(runs_.stages(), ElementsAre("check", "handover", "observe", "drain", "observe",
                                          "site", "verify", "takeback", "restore"));
  lose_m2_after_the_first_look();
  const auto lost = run(update);
  EXPECT_EQ(lost.reason, "quorum_lost") << lost.error;
  EXPECT_EQ(runs_.stages().back(), "undo");
  EXPECT_EQ(runs_.scheduler["m3"], "active");
  EXPECT_EQ(lifecycle("m3"), "Allocated");
}

// The manager that a worker's update goes through is removed for good between two batches.
class WayTest : public WaitsTest, public testing::WithParamInterface<bool> {};

TEST_P(WayTest, AStageGoesThroughAManagerThatIsThere) {
  runs_.hold = true;
  const auto job = submit({{"kind", "update"}, {"nodes", {"w1", "w2"}}, {"drain", "always"}});
  ASSERT_TRUE(job) << job.error().line();
  pause(job->id);
  EXPECT_THAT(runs_.stages(), ElementsAre("check"));
  for (const std::string service : {"etcd", "swarm"}) set_members(service, {"m2", "m3"});
  const auto gone =
      run({{"kind", "decommission"}, {"nodes", {"m1"}}, {"force", true}, {"powered_off", true}});
  ASSERT_EQ(gone.state, job::State::kSucceeded) << gone.error;
  if (GetParam()) {
    ASSERT_TRUE(c().nodes().remove("m1", std::nullopt, kTester));
  }
  runs_.prepared.clear();
  ASSERT_TRUE(resume(job->id));
  const auto ended = wait(job->id);
  EXPECT_EQ(ended.state, job::State::kSucceeded) << ended.error;
  for (const std::string stage : {"drain", "site", "verify", "restore"}) {
    EXPECT_EQ(peer(stage), "m2") << stage;
    EXPECT_THAT(dump_json(runs_.inventory(stage)), Not(HasSubstr("\"m1\""))) << stage;
  }
}
INSTANTIATE_TEST_SUITE_P(StillKnownAndForgotten, WayTest, testing::Bool());

}  // namespace
}  // namespace clusterctl::controller
