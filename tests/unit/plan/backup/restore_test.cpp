// These tests cover the plan of a restore, its refusals, and what is left of it after a failure.
#include <gmock/gmock.h>

#include "fleet/backup/backups.h"
#include "fleet/conditions.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

using testing::Contains;
using testing::HasSubstr;

class RestoreTest : public PlanTest {
 protected:
  RestoreTest() {
    for (const char* name : {"n1", "n2"}) fleet_.add(name);
    fleet_.snapshot().cluster.id = backup_.cluster_id = "ours";
    backup_.id = "01backup";
    backup_.services["etcd"] = {"3.4.23", "m2", Json::object()};
    backup_.services["swarm"] = {"20.10.24", "m2", {{"autolock", true}}};
    store();
  }
  void store() {
    fleet::Backups backups;
    backups.all[backup_.id] = backup_;
    fleet_.snapshot().backups = std::make_shared<fleet::Backups>(backups);
  }
  void cluster_loses(const Names& dead) {
    three_managers_one_worker();
    for (const char* name : {"m1", "m2", "m3", "w1"})
      fleet_[name].status.presence = fleet::Presence::kDiscovered;
    for (const std::string& name : dead)
      fleet_[name].status.presence = fleet::Presence::kDisappeared;
  }
  void cluster_loses_all() { cluster_loses({"m1", "m2", "m3"}); }
  void mark(const std::string& name, std::string_view condition) {
    fleet::set_condition(fleet_[name].status, condition, "a reason", "", {});
  }
  std::string steps(const Plan& p) {
    std::string out;
    for (const Stage& s : p.stages) {
      out += (out.empty() ? "" : "; ") + s.name;
      for (const std::string& name : names(s.nodes)) out += " " + name;
    }
    return out;
  }
  static Json restore(const Names& nodes = {"n1", "n2"}, const Json& more = Json::object()) {
    Json out{{"kind", "restore"}, {"from_backup", "01backup"}, {"powered_off", true}};
    out["nodes"] = nodes;
    out.update(more);
    return out;
  }

  fleet::Backup backup_;
};

TEST_F(RestoreTest, NewManagersTakeOverAndTheWorkersFollow) {
  cluster_loses_all();
  const Plan p = accepted(restore());
  ASSERT_EQ(steps(p),
            "check n1 n2; engine n1 n2; redirect w1; load-backup n1; site n1 n2; verify n1 n2; "
            "reconnect w1; site w1; verify w1");
  EXPECT_EQ(names(stage(p, "load-backup")->about), (Names{"m1", "m2", "m3"}));
  EXPECT_EQ(stage(p, "engine")->vars.only_services, (Names{"docker", "base"}));
  EXPECT_EQ(p.stages.back().vars.only_services, (Names{"base", "swarm"}));
  EXPECT_EQ(p.stages.back().vars.peer, "n1");
  EXPECT_EQ(p.work.parts.at(fleet_["m1"].id), "decommission");
  EXPECT_FALSE(p.work.undo_cleanup) << "a failure must not delete the restored data";
  for (const Stage& s : p.stages) {
    EXPECT_EQ(s.vars.managers, (Names{"n1", "n2"})) << s.name;
    EXPECT_EQ(s.vars.lost.size(), 3U) << s.name;
    EXPECT_THAT(names(s.peers), testing::IsSubsetOf(Names{"n1", "n2"})) << s.name;
  }
  EXPECT_THAT(p.notes, Contains(HasSubstr("n1 takes the place of m2")));
  EXPECT_THAT(p.notes, Contains(HasSubstr("swarm_unlock_key")));
  for (const Problem& w : p.warnings) EXPECT_NE(w.code, "no_majority");
  EXPECT_EQ(pinned(request(restore()), p, fleet_.snapshot()).nodes, (Names{"n1", "n2"}));
}

TEST_F(RestoreTest, ItIsRefusedWhileAnOldManagerAnswers) {
  cluster_loses({"m1"});
  EXPECT_EQ(refused(restore()), Codes{"majority_answers"});
  fleet_["m2"].status.presence = fleet::Presence::kDisappeared;
  EXPECT_EQ(refused(restore({"n1"}, {{"force", true}})), Codes{"manager_answers"});
  EXPECT_THAT(dump(plan(restore())), HasSubstr("--from m3"));
  fleet_["n1"].spec.addr = fleet_["m3"].spec.addr;
  EXPECT_EQ(refused(restore()), Codes{}) << "it is the fresh machine that answers";
}

TEST_F(RestoreTest, BadRequestsAreRefused) {
  cluster_loses_all();
  EXPECT_EQ(refused(restore({"n1"}, {{"powered_off", false}})), Codes{"unreachable"});
  EXPECT_EQ(refused(restore({"n1"}, {{"powered_off", false}, {"dry_run", true}})), Codes{});
  EXPECT_EQ(refused({{"kind", "restore"}, {"from_backup", "latest"}}), Codes{"restore_form"});
  EXPECT_EQ(refused(restore({"n1"}, {{"from_backup", "other"}})), Codes{"no_such_backup"});
  EXPECT_EQ(refused(restore({"w1", "m1"})), (Codes{"in_use", "in_use"}));
  EXPECT_THAT(dump(plan(restore({"m1"}))), HasSubstr("decommission m1 m2 m3 --force"));
  EXPECT_THAT(refused(restore({"n1"}, {{"host_group", "service-worker"}})), testing::SizeIs(1));
  backup_.services.erase("swarm");
  store();
  EXPECT_EQ(refused(restore()), Codes{"backup_incomplete"});
}

TEST_F(RestoreTest, ABackupOfAnotherClusterNeedsForceUnlessThereIsNoCluster) {
  backup_.cluster_id = "theirs";
  store();
  EXPECT_EQ(steps(accepted(restore({"n2"}, {{"powered_off", false}}))),
            "check n2; engine n2; load-backup n2; site n2; verify n2");
  cluster_loses_all();
  EXPECT_EQ(refused(restore()), Codes{"other_cluster"});
  EXPECT_EQ(refused(restore({"n1"}, {{"force", true}})), Codes{});
  const Json ids{{"swarm", fleet_["m1"].status.services["swarm"].member_id}};
  backup_.members.push_back({{"name", "m1"}, {"ids", ids}});
  store();
  EXPECT_EQ(refused(restore()), Codes{}) << "this controller has adopted that cluster";
}

TEST_F(RestoreTest, ASecondTryKeepsWhatTheFirstHasRestored) {
  cluster_loses_all();
  mark("n1", fleet::condition::kDirty);
  EXPECT_EQ(stage(accepted(restore()), "cleanup"), nullptr);
  EXPECT_EQ(refused(restore({"n2"})), Codes{"unfinished_manager"});
  mark("n2", fleet::condition::kNotCleaned);
  EXPECT_THAT(steps(accepted(restore())), testing::StartsWith("cleanup n1 n2; check"));
}

TEST_F(RestoreTest, TheOnlyManagerIsRestoredOnItsOwnMachineOnceItsDataIsLost) {
  fleet_.manager("m1");
  fleet_.worker("w1");
  fleet_.report();
  const Json in_place = restore({"m1"}, {{"powered_off", false}, {"keep_existing", true}});
  EXPECT_THAT(refused(in_place), testing::SizeIs(1));
  fleet_["m1"].status.services["etcd"].cause = "data_lost";
  EXPECT_EQ(refused(restore({"m1"})), Codes{"in_use"}) << "its volumes would be deleted";
  const Plan p = accepted(in_place);
  ASSERT_EQ(steps(p),
            "save m1; cleanup m1; check m1; engine m1; redirect w1; load-backup m1; site m1; "
            "verify m1; reconnect w1; site w1; verify w1");
  EXPECT_EQ(p.stages[0].vars.only_services, Names{"swarm"});
  EXPECT_EQ(
      stage(accepted(restore({"m1"}, {{"keep_existing", true}, {"skip_backup", true}})), "save"),
      nullptr);
  EXPECT_EQ(p.stages[1].vars.cleanup_level, "membership");
  EXPECT_THAT(p.notes, Contains(HasSubstr("It keeps its volumes")));
  fleet_.manager("m2");
  EXPECT_THAT(refused(in_place), testing::SizeIs(1)) << "another manager has the data";
}

TEST_F(RestoreTest, OnceTheManagersServeOnlyTheRestIsDone) {
  fleet_.manager("m4");
  fleet_.worker("w1");
  fleet_.report();
  EXPECT_EQ(refused(restore({"m4"})), Codes{"majority_answers"});
  mark("w1", fleet::condition::kFailed);
  EXPECT_EQ(steps(accepted(restore({"m4"}))), "reconnect w1; site w1; verify w1");
  EXPECT_EQ(steps(accepted(restore({"m4", "n1"}))),
            "check n1; observe m4; site n1; verify n1; reconnect w1; site w1; verify w1");
}

TEST_F(RestoreTest, AWorkerThatIsOffIsNamedAndLeftOut) {
  cluster_loses({"m1", "m2", "m3", "w1"});
  const Plan p = accepted(restore());
  EXPECT_EQ(stage(p, "reconnect"), nullptr);
  EXPECT_THAT(p.warnings, Contains(testing::Field(&Problem::message, HasSubstr("w1 cannot"))));
}

}  // namespace
}  // namespace clusterctl::plan
