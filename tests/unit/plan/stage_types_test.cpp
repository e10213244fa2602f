// These tests hold for every row of the table of stage types.
#include "plan/stage_types.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "plan/plan.h"

namespace clusterctl::plan {
namespace {

TEST(StageTypes, EachHasItsOwnNameAndAPlaybookThatExists) {
  for (const StageType& type : stage_types()) {
    EXPECT_EQ(&stage_type(type.name), &type);
    EXPECT_TRUE(std::filesystem::is_regular_file(std::filesystem::path(SOURCE_DIR) / "playbooks" /
                                                 type.playbook))
        << type.name;
  }
}

TEST(StageTypes, AStageThatIsNamedAfterItsPurposeIsFoundByWhatItHolds) {
  Stage restore;
  restore.name = "restore";
  restore.availability["id"] = fleet::Availability::kActive;
  EXPECT_EQ(type_of(restore).playbook, "availability.yml");
  EXPECT_FALSE(drains(restore));
  Stage takeback;
  takeback.name = "takeback";
  takeback.in_service = true;
  EXPECT_EQ(type_of(takeback).playbook, "handover.yml");
}

TEST(StageTypes, AStageOfANewerVersionCountsAsAChange) {
  Stage stage;
  stage.name = "defragment";
  EXPECT_EQ(type_of(stage).effect, Effect::kChanges);
  EXPECT_TRUE(type_of(stage).fences);
}

}  // namespace
}  // namespace clusterctl::plan
