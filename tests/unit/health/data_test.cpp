// The checks on the data of services, and services that wait for their node.
#include "health/health_fixture.h"

namespace clusterctl::health {
namespace {

class DataHealthTest : public HealthTest {
 protected:
  using enum fleet::DataRisk::Kind;

  DataHealthTest() {
    workloads_->observed = fleet::at(now_);
    looked_.workloads = workloads_;
  }

  std::shared_ptr<fleet::Workloads> workloads_ = std::make_shared<fleet::Workloads>();
};

TEST_F(DataHealthTest, UnpinnedServicesAreNotesThatAlarmNobody) {
  for (int i = 0; i < 30; ++i)
    workloads_->risks.push_back({kUnpinned, std::to_string(i), "", "pin"});
  for (int round = 0; round < 3; ++round) {
    pass(700);
    workloads_->observed = fleet::at(now_);
    EXPECT_EQ(verdict(), "ok: 53 nodes are healthy");
  }
  EXPECT_TRUE(news_.empty());
  ASSERT_EQ(report_.notes.size(), 21U);
  EXPECT_EQ(report_.notes.back().findings.size(), 10U);
}

TEST_F(DataHealthTest, OnlyAServiceThatHasLeftItsDataIsNewsDuringWork) {
  workloads_->risks = {{kSplit, "files", "", ""}, {kStrayed, "db", "", ""}};
  EXPECT_THAT(rows(), testing::ElementsAre("DataLeftBehind/db", "DataSplit/files"));
  known_.clear();
  last_work_ = fleet::at(now_ - 5);
  EXPECT_THAT(rows(), testing::ElementsAre("DataLeftBehind/db"));
  last_work_.reset();
  busy_ = {fleet_["w1"].id};
  EXPECT_THAT(rows(), testing::ElementsAre("DataLeftBehind/db"));
  watch_for(20);
  EXPECT_THAT(news_, testing::ElementsAre(testing::HasSubstr("critical")));
}

TEST_F(DataHealthTest, DataThatCouldNotBeJudgedIsNotHealthy) {
  workloads_->data_failure = "it failed";
  EXPECT_THAT(rows(), testing::ElementsAre("NotSeen"));
}

TEST_F(DataHealthTest, AWaitIsAnOutageUnlessAJobHasItsNode) {
  workloads_->services.push_back({"db", "replicated", "postgres", 0, 1, false, "waits"});
  workloads_->services[0].waits_for = {service("w1", "swarm").member_id};
  looked_.shortages["db"] = {fleet::at(now_ - 900), fleet::at(now_), false, false, "waits"};
  EXPECT_THAT(rows(), testing::ElementsAre("ReplicasMissing"));
  known_.clear();
  busy_ = {fleet_["w1"].id};
  EXPECT_EQ(verdict(), "warning: db is down: it waits for w1, on which a job works");
  busy_.clear();
  fail_service("w1", "docker", "stopped");
  EXPECT_THAT(rows(), testing::ElementsAre("EngineDown(ReplicasMissing)"));
}

}  // namespace
}  // namespace clusterctl::health
