#include "controller/pass_pacing.h"

#include <gtest/gtest.h>

namespace clusterctl::controller {
namespace {

// Returns how many records the scheduler reads in ten seconds with a commit in each millisecond.
size_t records_read_by_passes(size_t nodes) {
  PassPacing pacing;
  size_t out = 0;
  for (int commit = 0; commit < 10'000; ++commit) {
    if (pacing.take(PassPacing::Steady(std::chrono::milliseconds(commit)), nodes)) out += nodes;
  }
  return out;
}

TEST(PassPacing, CommitsCauseNoMoreReadingInALargeFleetThanInASmallOne) {
  EXPECT_EQ(records_read_by_passes(10), 10U * 10'000) << "a small fleet never waits";
  EXPECT_EQ(records_read_by_passes(10'000), records_read_by_passes(100));
}

TEST(PassPacing, APassThatWasPutOffFollowsWithoutAnotherCommit) {
  PassPacing pacing;
  const PassPacing::Steady now{};
  ASSERT_TRUE(pacing.take(now, 10'000));
  ASSERT_FALSE(pacing.take(now, 10'000));
  const PassPacing::Steady next = pacing.next_round(now);
  EXPECT_EQ(next, now + std::chrono::milliseconds(500));
  EXPECT_TRUE(pacing.take(next, 10'000));
  EXPECT_EQ(pacing.next_round(next), next + std::chrono::seconds(1));
}

}  // namespace
}  // namespace clusterctl::controller
