#include "fleet/backup/sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterctl::fleet {
namespace {

TEST(BackupSets, TheOldestCopiedSetsExpire) {
  const std::vector<BackupSet> sets{
      {"1", {"a"}, true}, {"2", {"b"}, true}, {"3", {"c"}, true}, {"4", {"d"}, false}};
  EXPECT_THAT(expired_sets(sets, 2), testing::ElementsAre("1"));
  EXPECT_THAT(expired_sets(sets, 0), testing::IsEmpty());
}

TEST(BackupSets, BackupsOfTheControllerAloneDisplaceNoneOfTheCluster) {
  const std::vector<BackupSet> sets{{"0", {}, true},    {"1", {"a"}, true}, {"2", {"b"}, true},
                                    {"3", {"b"}, true}, {"4", {"b"}, true}, {"5", {"b"}, true}};
  EXPECT_THAT(expired_sets(sets, 2), testing::ElementsAre("0", "3"));
}

TEST(BackupSets, ADamagedSetDisplacesNone) {
  const std::vector<BackupSet> sets{
      {"1", {"a"}, true, {}, {}, {"1"}}, {"2", {"b"}, true}, {"3", {"c"}, true, {}, {}, {"c"}}};
  EXPECT_THAT(expired_sets(sets, 1), testing::ElementsAre("1"));
}

TEST(BackupSets, ANewSetWithOldDataLeavesTheNewestData) {
  const std::vector<BackupSet> sets{{"1", {"b"}, true, {{"swarm", "b"}}},
                                    {"2", {"c"}, true, {{"swarm", "c"}}},
                                    {"3", {"a"}, true, {{"swarm", "a"}}}};
  EXPECT_THAT(expired_sets(sets, 1), testing::ElementsAre("1"));
}

}  // namespace
}  // namespace clusterctl::fleet
