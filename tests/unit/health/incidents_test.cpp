#include "base/json_fields.h"
#include "health/health_fixture.h"

namespace clusterctl::health {
namespace {

using testing::StartsWith;

TEST_F(HealthTest, FortyNodesThatVanishOneAfterAnotherAreOneIncident) {
  for (int i = 1; i <= 40; ++i) {
    fail_service("w" + std::to_string(i), "swarm", "not_reached");
    if (i % 10 == 0) watch_for(10);
  }
  for (int i = 1; i <= 40; ++i)
    fleet_["w" + std::to_string(i)].status.presence = fleet::Presence::kDisappeared;
  watch_for(100);
  memory_ = *decode_record<Memory>(encode_record(memory_));
  for (int i = 1; i <= 40; ++i) {
    mend("w" + std::to_string(i));
    watch_for(5);
  }
  watch_for(20);
  EXPECT_THAT(news_, testing::ElementsAre(StartsWith("health.raised warning: w[1-"),
                                          StartsWith("health.cleared over after")));
  EXPECT_TRUE(memory_.incidents.empty() && memory_.since.empty());
}

TEST_F(HealthTest, ALaterFaultIsANewIncidentAndAWorseOneIsToldAgain) {
  fail_service("m2", "etcd", "stopped");
  watch_for(100);
  fail_service("w1", "docker", "stopped");
  watch_for(100);
  fail_service("m3", "etcd", "stopped");
  watch_for(100);
  EXPECT_THAT(news_, testing::ElementsAre("health.raised warning: m2: etcd is unhealthy",
                                          "health.raised warning: w1: the engine is down",
                                          "health.raised critical: m[2-3]: the majority is lost"));
  busy_ = {fleet_["m2"].id};
  fail_service("m1", "docker", "stopped");
  watch_for(100);
  EXPECT_EQ(news_.size(), 3U) << "what shows during the cure is no new incident";
  EXPECT_EQ(memory_.incidents.size(), 2U);
}

TEST_F(HealthTest, AnIncidentOutlastsAFlapAndTheJobThatTriesToCureIt) {
  for (int i = 0; i < 5; ++i) {
    fail_service("w1", "docker", "stopped");
    watch_for(20);
    mend("w1");
    watch_for(10);
  }
  fail_service("w1", "docker", "stopped");
  busy_ = {fleet_["w1"].id};
  watch_for(100);
  busy_.clear();
  watch_for(100);
  EXPECT_EQ(news_.size(), 1U);
}

TEST_F(HealthTest, UpkeepIsToldAfterTenMinutesAndAStartIsNoIncident) {
  now_ += 1000;
  verdict(true);
  now_ += 20;
  EXPECT_THAT(verdict(true), StartsWith("unknown"));
  pass(1);
  fleet_["w1"].status.warnings = {{"docker", "disk_space", "little is free", "", "verify"}};
  watch_for(600);
  EXPECT_TRUE(news_.empty());
  watch_for(20);
  EXPECT_THAT(news_, testing::ElementsAre("health.raised warning: w1: little disk space is left"));
}

TEST_F(HealthTest, TheAllClearGivesTheDurationOfTheFaultWithoutTheWaits) {
  fleet_["w1"].status.warnings = {{"docker", "disk_space", "little is free", "", "verify"}};
  watch_for(900);
  fleet_["w1"].status.warnings.clear();
  watch_for(60);
  ASSERT_EQ(news_.size(), 2U);
  EXPECT_THAT(news_[1], testing::ContainsRegex("^health.cleared over after 15m(00?s)?: "));
}

TEST_F(HealthTest, AMuteEndsByItselfAndMakesNothingUnseenGreen) {
  const auto mute_first_row = [&] {
    verdict();
    const Row& row = report_.rows.at(0);
    memory_.mutes = {{std::string(row.check->code), "known", "ann", fleet::at(now_ + 100),
                      row.level, row.items()}};
  };
  fail_service("w1", "docker", "stopped");
  mute_first_row();
  watch_for(95);
  EXPECT_EQ(verdict(), "ok: nothing is wrong but 1 muted check");
  watch_for(25);
  EXPECT_THAT(news_, testing::ElementsAre("health.unmuted EngineDown: its time is over",
                                          "health.raised warning: w1: the engine is down"));
  mute_first_row();
  mend("w1");
  verdict();
  EXPECT_TRUE(memory_.mutes.empty()) << "it would hide the next outage";
  silence("w2");
  pass(1000);
  mute_first_row();
  EXPECT_EQ(verdict(), "unknown: w2: no current facts");
}

}  // namespace
}  // namespace clusterctl::health
