#include "look/schedule.h"

#include <gmock/gmock.h>

#include <algorithm>

namespace clusterctl::look {
namespace {

using namespace std::chrono_literals;

class ScheduleTest : public testing::Test {
 protected:
  void add(const std::string& prefix, int count, bool watched = false) {
    for (int i = 1; i <= count; ++i) targets_.push_back({prefix + std::to_string(i), "", watched});
    schedule_.set_targets(targets_, now_);
  }

  // Every look ends at once, with the node's outcome or else well.
  void run_for(std::chrono::seconds time) {
    for (const Steady end = now_ + time; now_ < end; now_ += 200ms) {
      for (const std::string& id : schedule_.take_due(now_)) {
        looks_[id].push_back(now_);
        if (!open_[id]) logins_[id].push_back(now_);
        open_[id] = schedule_.finish(id, outcomes_[id], now_);
      }
    }
  }

  static Steady::duration longest_gap(const std::vector<Steady>& times) {
    Steady::duration out{};
    for (size_t i = 1; i < times.size(); ++i) out = std::max(out, times[i] - times[i - 1]);
    return out;
  }

  static size_t most_within(const std::vector<Steady>& times, std::chrono::seconds window) {
    size_t out = 0;
    for (auto it = times.begin(); it != times.end(); ++it)
      out =
          std::max(out, static_cast<size_t>(std::lower_bound(it, times.end(), *it + window) - it));
    return out;
  }

  Schedule schedule_{Pace{}};
  Steady now_{1000h};
  std::vector<Target> targets_;
  std::map<std::string, Outcome> outcomes_;
  std::map<std::string, bool> open_;
  std::map<std::string, std::vector<Steady>> looks_, logins_;
};

TEST_F(ScheduleTest, ALookThatWasCutOffIsRepeatedAtOnce) {
  add("m", 1, true);
  ASSERT_THAT(schedule_.take_due(now_), testing::ElementsAre("m1"));
  EXPECT_FALSE(schedule_.finish("m1", Outcome::kCutOff, now_));
  EXPECT_THAT(schedule_.take_due(now_), testing::ElementsAre("m1"));
}

TEST_F(ScheduleTest, ARefreshLooksAtOnceAtManagersWithAnOpenSessionOnly) {
  add("m", 2, true);
  add("w", 1);
  outcomes_["m2"] = Outcome::kRefused;
  run_for(4s);
  ASSERT_THAT(schedule_.take_due(now_), testing::IsEmpty());
  schedule_.refresh_watched(now_);
  EXPECT_THAT(schedule_.take_due(now_), testing::ElementsAre("m1"));
}

TEST_F(ScheduleTest, ARefreshDuringALookFollowsItAndOthersComeOnceASecond) {
  add("m", 1, true);
  run_for(4s);
  schedule_.refresh("m1", now_);
  ASSERT_THAT(schedule_.take_due(now_), testing::ElementsAre("m1"));
  schedule_.refresh("m1", now_);
  schedule_.finish("m1", Outcome::kSeen, now_);
  ASSERT_THAT(schedule_.take_due(now_), testing::ElementsAre("m1"));
  schedule_.finish("m1", Outcome::kSeen, now_);
  schedule_.refresh("m1", now_);
  EXPECT_THAT(schedule_.take_due(now_), testing::IsEmpty());
  EXPECT_THAT(schedule_.take_due(now_ + 1s), testing::ElementsAre("m1"));
}

TEST_F(ScheduleTest, ManagersLogInOnceAndFiftyWorkersAreSpreadOverFourMinutes) {
  add("m", 3, true);
  add("w", 50);
  EXPECT_TRUE(schedule_.catching_up());
  run_for(30s);
  EXPECT_FALSE(schedule_.catching_up());
  const Steady settled = now_;
  run_for(900s);
  EXPECT_EQ(logins_["m1"].size(), 1U);
  EXPECT_EQ(longest_gap(looks_["m1"]), 10s);
  std::vector<Steady> all;
  for (const auto& [id, times] : logins_) {
    EXPECT_LE(longest_gap(times), 265s) << id;
    std::ranges::copy_if(times, std::back_inserter(all), [&](Steady t) { return t > settled; });
  }
  std::ranges::sort(all);
  EXPECT_GE(all.size(), 180U);
  EXPECT_LE(most_within(all, 10s), 3U);
}

TEST_F(ScheduleTest, ALargeFleetLengthensTheRound) {
  add("m", 3, true);
  add("w", 1000);
  EXPECT_EQ(schedule_.round(), std::chrono::seconds(1000 * 60 / Pace{}.per_minute));
}

TEST_F(ScheduleTest, FailedLoginsStayBelowTheLimitsOfFail2banAndUfw) {
  outcomes_ = {
      {"m1", Outcome::kRefused}, {"m2", Outcome::kNoConnection}, {"w1", Outcome::kRefused}};
  add("m", 3, true);
  add("w", 1);
  for (int i = 0; i < 180; ++i) {
    schedule_.hurry("m1", now_);
    run_for(10s);
  }
  EXPECT_EQ(most_within(logins_["m1"], 600s), 4U);
  EXPECT_EQ(most_within(logins_["w1"], 600s), 4U);
  EXPECT_EQ(most_within(logins_["m2"], 30s), 3U);
  EXPECT_EQ(longest_gap(logins_["m2"]), 20s);
}

TEST_F(ScheduleTest, ANodeUnderWorkIsLeftAloneAndLookedAtAfterwards) {
  add("m", 1, true);
  run_for(1s);
  targets_[0].paused = true;
  EXPECT_THAT(schedule_.set_targets(targets_, now_), testing::ElementsAre("m1"));
  run_for(100s);
  EXPECT_EQ(looks_["m1"].size(), 1U);
  targets_[0].paused = false;
  schedule_.set_targets(targets_, now_);
  run_for(1s);
  EXPECT_EQ(looks_["m1"].size(), 2U);
}

TEST_F(ScheduleTest, OnlySomeTroubledWorkersKeepTheirSessions) {
  add("w", 100);
  for (Target& target : targets_) target.troubled = true;
  schedule_.set_targets(targets_, now_);
  run_for(60s);
  EXPECT_EQ(std::ranges::count_if(open_, [](const auto& entry) { return entry.second; }), 40);
}

}  // namespace
}  // namespace clusterctl::look
