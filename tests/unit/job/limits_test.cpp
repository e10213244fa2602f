#include "job/limits.h"

#include <gtest/gtest.h>

namespace clusterctl::job {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Time at(int s) {
  return Time(seconds(s));
}

Job running() {
  Job job;
  job.state = State::kRunning;
  job.started = at(100);
  StageStatus stage;
  stage.def.name = "site";
  stage.run = "r1";
  stage.state = StageState::kRunning;
  stage.started = at(110);
  job.stages.push_back(stage);
  return job;
}

TEST(Limits, AreOffUnlessAskedFor) {
  EXPECT_FALSE(overrun(running(), at(1000000), at(0)));
}

TEST(Limits, TimeoutCountsTheWholeJobWithoutItsPauses) {
  Job job = running();
  job.request.timeout = seconds(600);
  EXPECT_FALSE(overrun(job, at(699), at(699)));
  const auto passed = overrun(job, at(700), at(700));
  ASSERT_TRUE(passed);
  EXPECT_EQ(passed->reason, "timeout");
  EXPECT_EQ(passed->error, "not done within 10m00s in stage site: stopped by its timeout");
  EXPECT_EQ(passed->at, at(700));
  job.pause.sum = milliseconds(300000);
  EXPECT_FALSE(overrun(job, at(999), at(999)));
  EXPECT_TRUE(overrun(job, at(1000), at(1000)));
}

TEST(Limits, SilenceCountsFromTheLastSignOfThePresentRun) {
  Job job = running();
  job.request.silence_timeout = seconds(90);
  EXPECT_FALSE(overrun(job, at(199), std::nullopt)) << "it began at 110";
  EXPECT_TRUE(overrun(job, at(200), std::nullopt));
  EXPECT_FALSE(overrun(job, at(1000), at(911)));
  const auto passed = overrun(job, at(1001), at(911));
  ASSERT_TRUE(passed);
  EXPECT_EQ(passed->reason, "silence_timeout");
  EXPECT_EQ(passed->error, "no output for 1m30s in stage site: stopped by its silence timeout");
  job.stages[0].run.clear();
  job.stages[0].state = StageState::kPending;
  EXPECT_FALSE(overrun(job, at(1001), at(911))) << "between stages there is nobody to be silent";
}

TEST(Limits, NothingIsEndedTwiceOrWhileItPutsNodesInOrder) {
  Job job = running();
  job.request.timeout = job.request.silence_timeout = seconds(1);
  EXPECT_TRUE(overrun(job, at(500), at(0)));
  Job passed = job;
  passed.overrun = *overrun(job, at(500), at(0));
  EXPECT_FALSE(overrun(passed, at(501), at(0)));
  Job paused = job;
  paused.state = State::kPaused;
  EXPECT_FALSE(overrun(paused, at(500), at(0)));
  job.stages[0].added_to_undo = true;
  EXPECT_FALSE(overrun(job, at(500), at(0)));
}

TEST(Limits, EndAlsoWhatWasCancelledAndDoesNotEnd) {
  Job job = running();
  job.request.timeout = seconds(600);
  job.cancel_requested = true;
  EXPECT_FALSE(overrun(job, at(699), at(699)));
  const auto passed = overrun(job, at(700), at(700));
  ASSERT_TRUE(passed);
  EXPECT_EQ(passed->reason, "") << "it ends as what was asked for: cancelled";
  EXPECT_EQ(passed->at, at(700));
}

struct Deserted : testing::Test {
  Deserted() {
    for (const char* id : {"a", "b", "m"}) {
      fleet::Node& node = fleet.nodes.put(id, {});
      node.id = id;
      node.name = std::string("node-") + id;
      node.status.presence = fleet::Presence::kDisappeared;
      node.status.last_seen = at(200);
    }
    job.stages[0].nodes = {"a", "b"};
  }
  Job job = running();
  fleet::Snapshot fleet;
};

TEST_F(Deserted, OnlyWhenNobodyAnswersAndNothingIsHeard) {
  EXPECT_FALSE(lost_nodes_overrun(job, fleet, at(799), at(150)));
  EXPECT_FALSE(lost_nodes_overrun(job, fleet, at(800), at(201)));
  const auto passed = lost_nodes_overrun(job, fleet, at(800), at(200));
  ASSERT_TRUE(passed);
  EXPECT_EQ(passed->reason, "nodes_gone");
  EXPECT_EQ(passed->error,
            "node-a and 1 more did not answer for 10m00s in stage site, and Ansible was silent");
  fleet.nodes.edit("b").status.presence = fleet::Presence::kUnknown;
  EXPECT_FALSE(lost_nodes_overrun(job, fleet, at(9999), at(200))) << "nobody has looked";
}

TEST_F(Deserted, CountsWhoIsAskedNotWhoIsMeant) {
  job.stages[0].def.name = "drain";
  job.stages[0].def.availability["a"] = fleet::Availability::kDrain;
  job.stages[0].def.vars.peer = "node-m";
  EXPECT_TRUE(lost_nodes_overrun(job, fleet, at(800), at(200)));
  fleet.nodes.edit("m").status.presence = fleet::Presence::kDiscovered;
  EXPECT_FALSE(lost_nodes_overrun(job, fleet, at(800), at(200)));
}

TEST_F(Deserted, ARebootTakesItsTime) {
  job.stages[0].def.name = "reboot";
  EXPECT_FALSE(lost_nodes_overrun(job, fleet, at(9999), at(200)));
}

}  // namespace
}  // namespace clusterctl::job
