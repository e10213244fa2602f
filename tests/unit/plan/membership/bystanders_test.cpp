// The reasons why nodes wait are found without most of the workers in service.
#include "plan/membership/bystanders.h"

#include "plan/membership/pending.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

TEST_F(PlanTest, OnlyWorkersThatMayMatterAreKeptForPending) {
  three_managers_one_worker();
  for (const char* name : {"w2", "w3", "w4", "w5"}) fleet_.worker(name);
  fleet_.add("twin", "service-worker");
  fleet_.add("other", "service-worker");
  EXPECT_EQ(bystanders(fleet_.snapshot(), catalog_).size(), 4u) << "one of five stands for all";
  for (const char* name : {"w4", "twin"}) fleet_[name].status.hardware.emplace().serial = "AB12";
  EXPECT_FALSE(bystanders(fleet_.snapshot(), catalog_).contains(fleet_["w4"].id));
  PendingReasons reasons(fleet_.snapshot(), catalog_);
  EXPECT_EQ(reasons.of(fleet_["twin"]), "twin and w4 have the same serial number \"AB12\"");
  EXPECT_EQ(reasons.of(fleet_["other"]), std::nullopt);
}

}  // namespace
}  // namespace clusterctl::plan
