// These tests cover where a backup takes its data, what it refuses, and its place in an upgrade.
#include <gmock/gmock.h>

#include <format>

#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class BackupPlanTest : public PlanTest {
 protected:
  void swarm_backup_is(const std::string& mode) {
    catalog_ = *catalog::Catalog::parse_text(std::format(R"(
host_groups: {{service-master: {{manager: true}}, service-worker: {{manager: false}}}}
services:
  base: {{on: all}}
  docker: {{on: all, needs: [base], version: docker_version, disrupts: node}}
  etcd: {{on: {{role: manager}}, needs: [base], version: etcd_version, quorum: members, backup: live}}
  ucarp: {{on: {{role: manager}}, needs: [base]}}
  swarm: {{on: all, needs: [docker], quorum: members, schedules: true, backup: {}}}
)",
                                                         mode),
                                             "test catalog");
  }
  std::string stage_names(const Json& body) {
    std::string out;
    for (const Stage& s : accepted(body).stages) out += (out.empty() ? "" : " ") + s.name;
    return out;
  }
  const Json backup_{{"kind", "backup"}};
  const Json upgrade_{{"kind", "service-upgrade"}, {"services", {"docker"}}, {"version", "26.1"}};
};

TEST_F(BackupPlanTest, TheDataComesFromAHealthyMemberThatDoesNotLead) {
  swarm_backup_is("live");
  three_managers_one_worker();
  fleet_.report({"m2"}, 200);
  for (const char* name : {"m1", "m3"})
    fleet_[name].status.services["swarm"].members[0].leader = true;
  EXPECT_EQ(accepted(backup_).title, "back up swarm, etcd from m3, without volumes");
  EXPECT_EQ(refused({{"kind", "backup"}, {"nodes", {"m2"}}}),
            (Codes{"no_healthy_member", "no_healthy_member"}));
  fleet_.report({"m2", "m3"}, 300);
  EXPECT_EQ(refused(backup_), (Codes{"quorum", "quorum"}));
}

TEST_F(BackupPlanTest, AMemberStopsOnlyUnderTheQuorumRules) {
  swarm_backup_is("stops_member");
  three_managers_one_worker();
  EXPECT_EQ(stage_names(backup_), "backup observe drain offline-backup verify restore");
  fleet_["m1"].status.applied->availability = fleet::Availability::kDrain;
  EXPECT_EQ(stage_names(backup_), "backup observe offline-backup verify");
  fleet_.report({"m3"}, 200);
  EXPECT_EQ(refused(backup_), Codes{"quorum"});
}

TEST_F(BackupPlanTest, AnOutageIsAnnouncedAndNeedsConsent) {
  swarm_backup_is("stops_member");
  fleet_.manager("m1");
  fleet_.report();
  EXPECT_EQ(refused(backup_), Codes{"quorum"});
  EXPECT_THAT(accepted({{"kind", "backup"}, {"allow_outage", true}}).notes.at(0),
              testing::HasSubstr("all containers there. This is an outage"));
}

TEST_F(BackupPlanTest, ANewerVersionMayStopNothing) {
  swarm_backup_is(R"(stops_member, backup_live_from: "3.2")");
  fleet_.manager("m1");
  fleet_.report();
  for (const char* old : {"", "2.2.5", "3.1.15"}) {
    fleet_["m1"].status.services["swarm"].version = old;
    EXPECT_EQ(refused(backup_), Codes{"quorum"}) << old;
  }
  for (const char* recent : {"3.2.0", "3.10.1"}) {
    fleet_["m1"].status.services["swarm"].version = recent;
    EXPECT_EQ(stage_names(backup_), "backup") << recent;
  }
}

TEST_F(BackupPlanTest, AnUpgradeGoesWithoutItsBackupOnlyOnRequest) {
  swarm_backup_is("stops_service");
  three_managers_one_worker();
  EXPECT_EQ(refused(upgrade_), Codes{"no_backup"});
  for (const char* consent : {"allow_outage", "skip_backup"}) {
    Json body = upgrade_;
    body[consent] = true;
    EXPECT_EQ(static_cast<bool>(stage(accepted(body), "offline-backup")),
              body.contains("allow_outage"));
  }
  swarm_backup_is("live");
  EXPECT_THAT(stage_names(upgrade_), testing::StartsWith("check backup observe drain upgrade"));
  for (const Json& more : {Json{{"skip_backup", true}}, Json{{"nodes", {"w1"}}},
                           Json{{"vars", {{"swarm_backup", false}}}}}) {
    Json body = upgrade_;
    body.update(more);
    EXPECT_FALSE(stage(accepted(body), "backup")) << more;
  }
}

}  // namespace
}  // namespace clusterctl::plan
