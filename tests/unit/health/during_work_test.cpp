// Tests the verdict and the incidents while a job runs or a node is in maintenance.
#include "health/health_fixture.h"

namespace clusterctl::health {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class DuringWorkTest : public HealthTest {
 protected:
  DuringWorkTest() {
    workloads_->observed = fleet::at(now_);
    looked_.workloads = workloads_;
  }

  fleet::Workload& stop_db() {
    looked_.shortages["db"] = {fleet::at(now_), fleet::at(now_), false, false, ""};
    workloads_->services.push_back({"db", "replicated", "postgres", 0, 1, false, ""});
    return workloads_->services.back();
  }

  void look_for(int64_t seconds) {
    for (int64_t i = 0; i < seconds; i += 10) {
      pass(10);
      workloads_->observed = fleet::at(now_);
      for (auto& [name, shortage] : looked_.shortages) shortage.last = fleet::at(now_);
      verdict();
    }
  }

  void begin_maintenance(const std::string& kind) {
    fleet_["w1"].status.lifecycle = fleet::Lifecycle::kMaintenance;
    fleet_["w1"].status.maintenance = fleet::Maintenance{kind, "new memory", "ann", "", {}, {}};
  }

  const Finding& first_finding() const { return report_.rows.at(0).findings.at(0); }

  std::shared_ptr<fleet::Workloads> workloads_ = std::make_shared<fleet::Workloads>();
};

TEST_F(DuringWorkTest, AWaitForANodeInMaintenanceIsNamedAndAlarmsNobody) {
  begin_maintenance("maintenance-enter");
  stop_db().waits_for = {service("w1", "swarm").member_id};
  look_for(700);
  const std::string said = "warning: db is down: it waits for w1, in maintenance (new memory, ann)";
  EXPECT_EQ(verdict(), said);
  EXPECT_EQ(first_finding().command, "clusterctl node maintenance exit w1");
  busy_ = {fleet_["w1"].id};
  EXPECT_EQ(verdict(), said);
  EXPECT_THAT(news_, IsEmpty());
}

TEST_F(DuringWorkTest, AWaitForANodeThatAFailedRebootHasLeftIsAnIncident) {
  begin_maintenance("reboot");
  stop_db().waits_for = {service("w1", "swarm").member_id};
  look_for(60);
  EXPECT_THAT(news_, ElementsAre(HasSubstr("services lack replicas")));
}

TEST_F(DuringWorkTest, AnIncidentEndsWhenItsServiceRunsAndNotWhenAJobStarts) {
  stop_db().waits_for = {service("w1", "swarm").member_id};
  look_for(60);
  busy_ = {fleet_["w1"].id};
  look_for(60);
  EXPECT_THAT(rows(), ElementsAre("ReplicasMissing"));
  known_.clear();  // The daemon restarts.
  look_for(60);
  EXPECT_THAT(news_, ElementsAre(HasSubstr("health.raised")));
  looked_.shortages.clear();
  look_for(30);
  EXPECT_THAT(news_, ElementsAre(HasSubstr("health.raised"), HasSubstr("health.cleared")));
}

TEST_F(DuringWorkTest, AServiceThatWasDownWithItsNodeStaysInTheReportUntilALookFindsItRunning) {
  stop_db().waits_for = {service("w1", "swarm").member_id};
  fail_service("w1", "swarm", "not_member");
  look_for(10);
  EXPECT_THAT(verdict(), HasSubstr("db is down"));
  EXPECT_THAT(rows(), ElementsAre("OutOfSwarm(ReplicasMissing)"));
  pass(5);
  mend("w1");
  last_work_ = fleet::at(now_);
  EXPECT_EQ(verdict(), "warning: services lack replicas: db");
  looked_.shortages.clear();
  EXPECT_THAT(rows(), IsEmpty());
}

TEST_F(DuringWorkTest, AServiceThatGoesDownShowsAtOnceAndAlarmsAfterFiveMinutes) {
  busy_ = {fleet_["w1"].id};
  stop_db();
  EXPECT_EQ(verdict(), "warning: db is down during a job");
  EXPECT_FALSE(report_.rows.at(0).check->outage);
  look_for(280);
  EXPECT_THAT(news_, IsEmpty());
  look_for(60);
  EXPECT_THAT(news_, ElementsAre(HasSubstr("services lack replicas")));
}

TEST_F(DuringWorkTest, AFaultOfABusyNodeStaysUntilItIsMended) {
  fail_service("w1", "docker", "disk_full");
  EXPECT_THAT(rows(), ElementsAre("DiskFull"));
  begin_maintenance("reboot");
  busy_ = {fleet_["w1"].id};
  EXPECT_THAT(rows(), ElementsAre("DiskFull"));
  mend("w1");
  EXPECT_THAT(rows(), IsEmpty());
  fail_service("w1", "docker", "stopped");
  EXPECT_THAT(rows(), IsEmpty()) << "this may be the job's doing";
}

TEST_F(DuringWorkTest, DangersToDataStayWithoutTheirCommands) {
  using enum fleet::DataRisk::Kind;
  workloads_->risks = {{kSplit, "files", "", "mv"}, {kUnpinned, "db", "", "pin"}};
  verdict();
  busy_ = {fleet_["w1"].id};
  EXPECT_THAT(rows(), ElementsAre("DataSplit/files"));
  EXPECT_EQ(first_finding().command, "");
  EXPECT_EQ(report_.notes.size(), 1U);
}

TEST_F(DuringWorkTest, TheCureOfAServiceFollowsItsCause) {
  fleet::Workload& db = stop_db();
  db.cause = "given_up";
  look_for(40);
  EXPECT_EQ(first_finding().command, "docker service update --detach --force db");
  db.mounts = {"rows:/rows"};
  verdict();
  EXPECT_EQ(first_finding().command, "clusterctl workload pin db");
  db.data = {.pinned = "file"};
  verdict();
  EXPECT_EQ(first_finding().command, "docker service update --detach --force db");
  db.cause = "no_image";
  verdict();
  EXPECT_THAT(first_finding().advice, HasSubstr("push postgres"));
}

TEST_F(DuringWorkTest, OnlyAWarningWithoutARemedyIsJudgedByItsHint) {
  const auto offers_prune = [&](const char* hint, const char* remedy) {
    fleet_["w1"].status.warnings = {{"docker", "disk_space", "low", hint, "verify", false, remedy}};
    verdict();
    return first_finding().request.is_object();
  };
  EXPECT_TRUE(offers_prune("make room", "prune"));
  EXPECT_FALSE(offers_prune("node prune does not help", "none"));
  EXPECT_TRUE(offers_prune("run clusterctl node prune", ""));
}

}  // namespace
}  // namespace clusterctl::health
