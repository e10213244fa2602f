#include "fleet/operation.h"
#include "health/health_fixture.h"

namespace clusterctl::health {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(HealthTest, OldFactsAreUnknownAndNoWarningHidesThat) {
  EXPECT_EQ(verdict(), "ok: 53 nodes are healthy");
  fleet_.add("new").spec.acceptance = fleet::Acceptance::kPending;
  now_ += 60;
  EXPECT_EQ(verdict(), "warning: new: machines wait to be accepted");
  now_ += 1;
  EXPECT_EQ(verdict(), "unknown: m[1-3]: no current facts (and 1 more)");
  now_ += 330;
  EXPECT_EQ(verdict(), "unknown: m[1-3], w[1-50]: no current facts (and 1 more)");
}

TEST_F(HealthTest, WorkloadsThatHealthyManagersDoNotListAreUnknown) {
  looked_.workloads_missed = fleet::at(now_);
  pass(60);
  EXPECT_THAT(rows(), IsEmpty());
  pass(1);
  EXPECT_EQ(verdict(), "unknown: no current facts");
}

TEST_F(HealthTest, AStoppedEngineIsOneRowWithAllThatFollowsFromIt) {
  for (const char* name : {"docker", "swarm"}) fail_service("m2", name, "stopped");
  set_condition(fleet_["m2"], fleet::condition::kNeedsVerification, "verify failed", "j1",
                fleet::at(90));
  EXPECT_THAT(rows(), ElementsAre("EngineDown(MajorityAtRisk,NeedsVerification)"));
  EXPECT_EQ(verdict(), "warning: m2: the engine is down, so the majority is at risk");
}

TEST_F(HealthTest, ALostMajorityIsNotAlsoCalledAtRisk) {
  for (const char* name : {"m2", "m3"}) fail_service(name, "swarm", "stopped");
  fail_service("m1", "swarm", "no_majority");
  fail_service("m2", "etcd", "stopped");
  EXPECT_EQ(verdict(), "critical: m[2-3]: the majority is lost");
}

TEST_F(HealthTest, AFullDiskExplainsTheServicesOfItsNode) {
  fail_service("m2", "docker", "disk_full");
  fail_service("m2", "etcd", "stopped");
  fleet_["m2"].status.warnings = {{"etcd", "disk_space", "little is free", "", "verify"}};
  EXPECT_THAT(rows(), ElementsAre("DiskFull(MajorityAtRisk,Unhealthy/etcd,DiskLow)"));
}

TEST_F(HealthTest, IsolationDoesNotHideALostMajority) {
  for (const char* name : {"m2", "m3"}) silence(name);
  fleet_.snapshot().isolated_since = fleet::at(now_);
  fleet_.report({"m2", "m3"}, now_);
  for (const char* name : {"etcd", "swarm"}) fail_service("m1", name, "no_majority");
  pass(5);
  EXPECT_THAT(rows(), ElementsAre("MajorityLost(CONTROLLER_ISOLATED,Disappeared)"));
  EXPECT_TRUE(report_.rows[0].has_vanished(&fleet_["m2"]));
  EXPECT_EQ(report_.rows[0].detail(), "etcd has 1 of 3 members; swarm has 1 of 3 members");
}

TEST_F(HealthTest, AControllerThatSeesNobodyBlamesItself) {
  for (fleet::Node& node : fleet_.all()) silence(node.name);
  fleet_.snapshot().isolated_since = fleet::at(now_);
  pass(1000);
  EXPECT_THAT(rows(), ElementsAre("CONTROLLER_ISOLATED(NotSeen)"));
}

TEST_F(HealthTest, AManagerThatIsCutOffFromTheOthersIsNoLostMajority) {
  fleet_.report({"m1"}, now_);
  for (fleet::Member& member : service("m1", "etcd").members)
    member.reachable = member.name == "m1";
  fail_service("m1", "etcd", "no_majority");
  service("m1", "etcd").observed = fleet::at(now_ + 9);
  EXPECT_THAT(rows(), ElementsAre("Unhealthy/etcd(MajorityAtRisk)"));
}

TEST_F(HealthTest, WorkAndMaintenanceExcuseANodeButNotALostMajority) {
  fleet_.report({"m2"}, now_);
  fleet_["m2"].status.presence = fleet::Presence::kDisappeared;
  busy_ = {fleet_["m2"].id};
  fail_service("m1", "ucarp", "address_unheld");
  EXPECT_THAT(rows(), IsEmpty());
  mend("m1");
  busy_.clear();
  fleet_["m2"].status.lifecycle = fleet::Lifecycle::kMaintenance;
  EXPECT_EQ(verdict(), "ok: 52 nodes are healthy; 1 node is in maintenance");
  fleet_["m3"].status.presence = fleet::Presence::kDisappeared;
  busy_ = {fleet_["m2"].id, fleet_["m3"].id};
  EXPECT_EQ(verdict(), "critical: m[2-3]: the majority is lost");
}

TEST_F(HealthTest, VersionsDifferFromTheNewestOrFromTheWantedOne) {
  for (fleet::Node& node : fleet_.all()) node.status.services["docker"].version = "26.1.5+dfsg1";
  service("w7", "docker").version = "20.10.24";
  EXPECT_EQ(verdict(), "warning: w7: versions of docker differ");
  EXPECT_EQ(report_.rows[0].findings[0].request["version"], "26.1.5");
  fleet_.snapshot().globals["docker_version"] = "20.10";
  EXPECT_EQ(verdict(), "warning: m[1-3], w[1-6,8-50]: versions of docker differ");
  EXPECT_EQ(report_.rows[0].findings[0].request["version"], "26.1.5") << "no downgrade is offered";
  fleet_.snapshot().globals.erase("docker_version");
  fleet_["w7"].spec.vars["docker_version"] = "20.10";
  EXPECT_THAT(rows(), IsEmpty());
}

TEST_F(HealthTest, ACertificateIsCriticalOnceItHasEnded) {
  service("m1", "etcd").certificate_ends = fleet::at(now_ + 10);
  EXPECT_EQ(verdict(), "warning: m1: a certificate needs renewal");
  pass(10);
  EXPECT_EQ(verdict(), "critical: m1: a certificate needs renewal");
}

TEST_F(HealthTest, ManyScatteredNodesAreCountedInTheSummary) {
  for (int i = 1; i <= 50; i += 2) fail_service("w" + std::to_string(i), "swarm", "not_member");
  EXPECT_EQ(verdict(), "warning: 25 nodes: out of the swarm");
}

TEST_F(HealthTest, WhatAPatchLeavesBehindGetsARowOfItsOwn) {
  fleet_["w1"].status.warnings = {{"base", "service_updates", "runc", "", "verify"}};
  fleet_["w2"].status.warnings = {{"base", "security_kept_back", "libssl3", "", "verify"}};
  fleet_["w3"].status.warnings = {{"base", "packages_unfinished", "postfix", "", "verify"}};
  EXPECT_THAT(rows(), ElementsAre("ServiceUpdates", "UpdatesKeptBack", "PackagesUnfinished"));
}

TEST_F(HealthTest, ReplicasOnOneNodeAreAWarningUnlessWorkIsUnderWay) {
  fleet::Workloads workloads{.observed = fleet::at(now_), .services = {}, .tasks = {}};
  workloads.services.push_back(
      {"web", "replicated", "nginx", 2, 2, false, "", false, service("w7", "swarm").member_id});
  looked_.workloads = std::make_shared<fleet::Workloads>(workloads);
  EXPECT_THAT(rows(), ElementsAre("ReplicasOnOneNode"));
  busy_ = {fleet_["w1"].id};
  EXPECT_THAT(rows(), ElementsAre("ReplicasOnOneNode")) << "it is older than the job";
  known_.clear();
  EXPECT_THAT(rows(), IsEmpty());
  busy_.clear();
  last_work_ = fleet::at(now_);
  EXPECT_THAT(rows(), IsEmpty()) << "no look has seen what the job has left";
}

TEST_F(HealthTest, AShortageThatEndedWithOurOwnWorkRaisesNoAlarm) {
  fleet::Workloads workloads{.observed = fleet::at(now_), .services = {}, .tasks = {}};
  workloads.services.push_back({"db", "replicated", "postgres", 1, 1, false, ""});
  looked_.workloads = std::make_shared<fleet::Workloads>(workloads);
  looked_.shortages["db"] = {
      fleet::at(now_ - 90), fleet::at(now_ - 10), true, true, "exit 1", true};
  EXPECT_THAT(rows(), ElementsAre("ReplicasMissing"));
  known_.clear();
  last_work_ = fleet::at(now_ - 5);
  EXPECT_THAT(rows(), IsEmpty());
}

TEST_F(HealthTest, ADeadMachineAndItsControllerShareOneRow) {
  silence("m1");
  fleet_["m1"].status.presence = fleet::Presence::kDisappeared;
  own_ = {{"standby_missing", "no answer from c1", "start it", "m1", {}, "c1"}};
  verdict();
  ASSERT_THAT(report_.rows, testing::SizeIs(1));
  EXPECT_THAT(rows()[0], testing::AllOf(testing::StartsWith("Disappeared("),
                                        testing::HasSubstr("StandbyMissing")));
  EXPECT_THAT(report_.rows[0].findings[0].advice,
              testing::HasSubstr("clusterctl controller rm c1"));
}

}  // namespace
}  // namespace clusterctl::health
