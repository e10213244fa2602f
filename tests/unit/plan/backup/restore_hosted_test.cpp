// These tests cover the place of UCP and DTR in a restore and in a recovery.
#include "plan/backup/restore_hosted.h"

#include <gmock/gmock.h>

#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class HostedRestoreTest : public PlanTest {
 protected:
  HostedRestoreTest() {
    catalog_ = *catalog::Catalog::parse_text(R"(
host_groups:
  service-master: {manager: true, capabilities: [ucp-controller]}
  service-worker: {manager: false, capabilities: [service-worker]}
services:
  base: {on: all}
  docker: {on: all, needs: [base], disrupts: node}
  etcd: {on: {role: manager}, needs: [base], quorum: members, backup: live}
  swarm: {on: all, needs: [docker], quorum: members, schedules: true, backup: live}
  ucp: {on: all, needs: [swarm], needs_tasks: true, backup: live}
  dtr: {on: {capability: [dtr-controller]}, needs: [ucp], needs_tasks: true, quorum: members, backup: live}
)",
                                             "catalog");
    three_managers_one_worker();
    for (const char* name : {"m1", "m2", "m3", "w1"})
      fleet_[name].status.applied->services.emplace_back("ucp");
    fleet_.allocated("r1", "service-worker", {"dtr-controller"},
                     {"base", "docker", "swarm", "ucp", "dtr"});
    for (const char* name : {"n1", "n2"}) fleet_.add(name);
    backup_.id = "01backup";
    for (const char* service : {"swarm", "etcd", "ucp"})
      backup_.services[service] = {"3.8.10", "m2", Json::object()};
    backup_.services["dtr"] = {"2.9.27", "r1", Json::object()};
  }

  Json restore(const Names& nodes, const Names& dead) {
    fleet::Backups backups;
    backups.all[backup_.id] = backup_;
    fleet_.snapshot().backups = std::make_shared<fleet::Backups>(backups);
    for (const std::string& name : dead)
      fleet_[name].status.presence = fleet::Presence::kDisappeared;
    return {
        {"kind", "restore"}, {"from_backup", "latest"}, {"powered_off", true}, {"nodes", nodes}};
  }
  Plan restore_of_managers() { return accepted(restore({"n1", "n2"}, {"m1", "m2", "m3"})); }
  std::string steps(const Plan& p) {
    std::string out;
    for (const Stage& s : p.stages) {
      out += (out.empty() ? "" : "; ") + s.name;
      for (const std::string& name : names(s.nodes)) out += " " + name;
    }
    return out;
  }
  static bool warns(const Plan& p, const std::string& code) {
    return std::ranges::count(p.warnings, code, &Problem::code) > 0;
  }

  fleet::Backup backup_;
};

TEST_F(HostedRestoreTest, UcpComesBeforeTheOtherManagersAndDtrAfterTheWorkers) {
  const Plan p = restore_of_managers();
  ASSERT_EQ(steps(p),
            "check n1 n2; engine n1 n2; redirect r1 w1; load-backup n1; scheduler n1; "
            "reinstall n1; site n1 n2; verify n1 n2; reconnect r1 w1; site r1 w1; repair r1; "
            "site r1; verify r1 w1");
  EXPECT_EQ(names(stage(p, "reinstall")->peers), (Names{"n2", "r1", "w1"}));
  EXPECT_EQ(p.stages[9].vars.only_services, (Names{"base", "swarm", "ucp"}));
  EXPECT_EQ(p.stages.back().vars.only_services, (Names{"base", "swarm", "ucp", "dtr"}));
  EXPECT_THAT(p.notes, testing::Contains(testing::HasSubstr("restores ucp 3.8.10 on n1")));
  EXPECT_FALSE(warns(p, "restore_by_hand") || warns(p, "starts_empty"));
}

TEST_F(HostedRestoreTest, ServicesThatTheBackupLacksAreNamed) {
  backup_.services.erase("ucp");
  backup_.services.erase("etcd");
  const Plan p = restore_of_managers();
  EXPECT_EQ(stage(p, "reinstall"), nullptr);
  EXPECT_EQ(stage(p, "repair"), nullptr);
  EXPECT_TRUE(warns(p, "restore_by_hand") && warns(p, "starts_empty"));
}

TEST_F(HostedRestoreTest, ABackupThatWasNeverOpenedIsExpectedToHoldUcp) {
  backup_.services.clear();
  EXPECT_NE(stage(restore_of_managers(), "reinstall"), nullptr);
}

TEST_F(HostedRestoreTest, AReleasedBackupHasTheReplicasIdAmongItsMembers) {
  const auto id = [&] { return saved_variables(backup_)["clusterctl_saved"]["dtr"]["member_id"]; };
  EXPECT_EQ(id(), "");
  backup_.members = Json::parse(R"([{"name": "r0", "ids": {"dtr": "000000000000"}},
                                    {"name": "r1", "ids": {"dtr": "0123456789ab"}}])");
  EXPECT_EQ(id(), "0123456789ab");
  backup_.services["dtr"].facts["member_id"] = "ba9876543210";
  EXPECT_EQ(id(), "ba9876543210");
}

TEST_F(HostedRestoreTest, TheRegistryAloneIsRestoredOnlyWhileAManagerWorks) {
  const Plan p = accepted(restore({"r1"}, {}));
  EXPECT_EQ(steps(p), "repair r1; site r1; verify r1");
  EXPECT_EQ(names(p.targets), Names{"r1"});
  EXPECT_EQ(refused(restore({"r1"}, {"m1", "m2", "m3"})), Codes{"no_reachable_manager"});
}

TEST_F(HostedRestoreTest, ARecoveryReinstallsUcpOnlyIfHalfOfTheManagersAreLost) {
  const auto recovery = [&](const Names& dead) {
    return steps(
        accepted({{"kind", "recover"}, {"from", "m3"}, {"nodes", dead}, {"powered_off", true}}));
  };
  EXPECT_EQ(recovery({"m1", "m2"}),
            "assess m3; save m3; recover m3; reinstall m3; verify m3; repair r1");
  EXPECT_EQ(recovery({"m1"}),
            "assess m2 m3; save m3; recover m3; rejoin m2; verify m2 m3; repair r1");
}

}  // namespace
}  // namespace clusterctl::plan
