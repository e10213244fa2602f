// Rolling work in more batches than are planned at once.
#include <gmock/gmock.h>

#include <algorithm>

#include "controller/fixture.h"
#include "controller/nodes/globals.h"
#include "controller/nodes/presence.h"

namespace clusterctl::controller {
namespace {

using testing::HasSubstr;

class ManyBatches : public ControllerTest {
 protected:
  static constexpr int kWorkers = 103;
  ManyBatches() {
    EXPECT_TRUE(c().globals().set({{"service_vip", "10.0.0.100"}}, true, std::nullopt, kTester));
    add("m1", "10.0.0.1", "service-master");
    for (const std::string service : {"etcd", "swarm"}) set_members(service, {"m1"});
    Json names = Json::array({"m1"});
    for (int i = 0; i < kWorkers; ++i) {
      add(name(i), "10.1.0." + std::to_string(i + 1), "service-worker");
      names.push_back(name(i));
    }
    EXPECT_EQ(run({{"kind", "commission"}, {"nodes", names}}).state, job::State::kSucceeded);
    runs_.prepared.clear();
  }
  static std::string name(int i) { return "w" + std::to_string(1000 + i); }
  std::string state_of(const job::Job& job, const std::string& name) {
    return std::string(job::to_word(job.outcome(node(name).id)->state));
  }
  const Json update_{{"kind", "update"}, {"host_group", "service-worker"}, {"drain", "never"}};
};

TEST_F(ManyBatches, AreOneJob) {
  const auto job = run(update_);
  EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
  EXPECT_EQ(std::count_if(job.stages.begin(), job.stages.end(),
                          [](const auto& s) { return s.def.name == "site"; }),
            kWorkers);
  for (int i = 0; i < kWorkers; ++i) EXPECT_EQ(state_of(job, name(i)), "succeeded") << i;
  EXPECT_TRUE(node(name(102)).status.applied->services.size() > 1);
}

// What is still to be planned is planned on what is true then.
TEST_F(ManyBatches, WhatWentAwayMeanwhileIsLeftOut) {
  const std::string last_of_the_first_piece = name(99), lost = node(name(101)).id;
  runs_.on_begin = [&](const run::RunSpec& spec) {
    if (spec.stage != "site" || runs_.targets(spec).front() != last_of_the_first_piece) return;
    monitor::Finding gone;
    gone.node = lost;
    gone.presence = fleet::Presence::kDisappeared;
    EXPECT_TRUE(c().presence().record({gone}));
  };
  const auto job = run(update_);
  EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
  EXPECT_EQ(state_of(job, name(100)), "succeeded");
  EXPECT_EQ(state_of(job, name(101)), "untouched");
  EXPECT_EQ(state_of(job, name(102)), "succeeded");
  EXPECT_THAT(job.outcome(lost)->message, HasSubstr("does not answer"));
}

TEST_F(ManyBatches, TheComparisonHoldsForLaterOnes) {
  auto& found = runs_.scripts["check"].differences;
  found[name(101)] = Json::array();
  found[name(102)] = Json::array({{{"service", "docker"}, {"message", "wrote daemon.json"}}});
  const auto job = run({{"kind", "update"}, {"host_group", "service-worker"}});
  EXPECT_EQ(job.state, job::State::kSucceeded) << job.error;
  EXPECT_EQ(std::ranges::count(runs_.stages(), "site"), kWorkers - 1);
  EXPECT_EQ(runs_.targets("drain"), std::vector{name(102)});
}

}  // namespace
}  // namespace clusterctl::controller
