// The guards let repairs and healthy work through, and name what a plan takes away.
#include <gtest/gtest.h>

#include "plan/plan_fixture.h"
#include "plan/update/compared.h"

namespace clusterctl::plan {
namespace {

class GuardsTest : public PlanTest {
 protected:
  GuardsTest() { three_managers_one_worker(); }

  static Json work(const std::string& kind, const Names& nodes = {}) {
    Json out{{"kind", kind}};
    if (!nodes.empty()) out["nodes"] = nodes;
    return out;
  }
  fleet::ServiceStatus& report_of(const std::string& node, const std::string& service) {
    return fleet_[node].status.services[service];
  }
  // The node's own verify has found that the service does not run.
  void stop(const std::string& node, const std::string& service) {
    fleet::ServiceStatus& report = report_of(node, service);
    report.healthy = false;
    report.members.clear();
    report.observed = fleet::at(200);
  }
  // A verify of m1 alone has found that it is the last member that runs.
  void leave_m1_alone() {
    for (const char* service : {"etcd", "swarm"}) {
      fleet::ServiceStatus& report = report_of("m1", service);
      report.healthy = false;
      report.observed = fleet::at(200);
      for (fleet::Member& m : report.members) m.reachable = m.name == "m1";
    }
  }
  void m1_sees_w1(bool reachable, int64_t seconds) {
    report_of("m1", "swarm").members.push_back({"swarm-w1", "w1", "", "worker", reachable, false});
    report_of("m1", "swarm").observed = fleet::at(seconds);
  }
  bool w1_is_away() { return !worker_state(fleet_.snapshot(), catalog_).unavailable.empty(); }
  void take_ucarp_from(const Names& nodes) {
    for (const std::string& name : nodes)
      std::erase(fleet_[name].status.applied->services, "ucarp");
  }
  Problem problem(const Json& body, const std::string& code) {
    const auto made = plan(body);
    for (const Problem& p : made ? made->warnings : made.error().problems) {
      if (p.code == code) return p;
    }
    ADD_FAILURE() << "no " << code << ": " << dump(made);
    return {};
  }
  // Plans the rest of an update whose check has found these services stopped on these nodes.
  Plan after_comparison(const Names& nodes, const std::set<std::string>& inactive,
                        std::set<std::string> differing = {}) {
    differing.insert(inactive.begin(), inactive.end());
    Request update = request(work("update", nodes));
    std::map<std::string, Compared> compared;
    std::vector<const fleet::Node*> targets;
    for (const std::string& name : nodes) {
      compared[fleet_[name].id] = {differing, inactive};
      fleet::set_condition(fleet_[name].status, fleet::condition::kNeedsVerification, "", "", {});
    }
    for (const std::string& name : nodes) targets.push_back(fleet_.snapshot().by_name(name));
    update.compared = compared;
    return plan_remaining(fleet_.snapshot(), catalog_, update, targets);
  }
};

TEST_F(GuardsTest, AWorkerIsAwayOnlyUntilItsOwnReportIsNewer) {
  m1_sees_w1(false, 200);
  EXPECT_TRUE(w1_is_away());
  report_of("w1", "swarm").observed = fleet::at(300);
  EXPECT_FALSE(w1_is_away());
}

TEST_F(GuardsTest, AManagerThatReachesAWorkerDisprovesOnlyItsSilence) {
  stop("w1", "swarm");
  stop("w1", "docker");
  EXPECT_TRUE(w1_is_away());
  m1_sees_w1(true, 300);
  EXPECT_FALSE(w1_is_away());
  report_of("w1", "docker").version = "20.10.24";  // It answered, and had another fault.
  EXPECT_TRUE(w1_is_away());
}

TEST_F(GuardsTest, HintsNameTheMembersThatAreDown) {
  leave_m1_alone();
  for (const fleet::View& view : observe_members(fleet_.snapshot(), catalog_))
    EXPECT_EQ(view.missing(), (Names{"m2", "m3"})) << view.service;
  const std::string remedy = "`clusterctl node update m2 m3`";
  EXPECT_TRUE(problem(work("drain", {"w1"}), "no_reachable_manager").hint.starts_with(remedy));
  EXPECT_TRUE(problem(work("reboot", {"m1"}), "quorum").hint.starts_with(remedy));
}

TEST_F(GuardsTest, ARepairNeedsNoQuorumAndNoDrain) {
  leave_m1_alone();
  fleet::set_condition(fleet_["m2"].status, fleet::condition::kNeedsVerification, "", "", {});
  const Plan one = accepted(work("update", {"m2"}));
  EXPECT_EQ(stages(one), "check m2; observe m1,m2,m3; site m2; verify m2");
  EXPECT_TRUE(recheck_quorum(fleet_.snapshot(), catalog_, request(work("update", {"m2"})), one));
}

TEST_F(GuardsTest, AnUpdateOfTheFleetRepairsFirst) {
  stop("m2", "etcd");
  const Plan all = accepted(work("update"));
  EXPECT_EQ(names(all.targets), (Names{"m2", "m1", "m3", "w1"}));
  EXPECT_TRUE(recheck_quorum(fleet_.snapshot(), catalog_, request(work("update")), all));
  Plan rest = all;
  rest.targets.erase(rest.targets.begin());  // m2 has had its turn, and is still down.
  const Status stopped = recheck_quorum(fleet_.snapshot(), catalog_, request(work("update")), rest);
  ASSERT_FALSE(stopped);
  EXPECT_TRUE(stopped.error().hint.starts_with("`clusterctl node update m2`"));
}

TEST_F(GuardsTest, MembersThatAreDownInDifferentServicesDoNotBlockEachOther) {
  stop("m2", "etcd");
  stop("m3", "swarm");
  const Plan made = accepted(work("update", {"m2"}));
  Request running = request(work("update", {"m2"}));
  running.compared = std::map<std::string, Compared>{{fleet_["m2"].id, {{"etcd"}, {"etcd"}}}};
  EXPECT_TRUE(recheck_quorum(fleet_.snapshot(), catalog_, running, made));
  running.disrupted = {fleet_["m2"].id};  // Its engine would restart, which the swarm cannot spare.
  EXPECT_FALSE(recheck_quorum(fleet_.snapshot(), catalog_, running, made));
}

TEST_F(GuardsTest, MembersStartTogetherIfOneIsNoMajority) {
  EXPECT_EQ(stages(after_comparison({"m1", "m2", "m3"}, {"etcd", "swarm"})),
            "check m1,m2,m3; observe m1,m2,m3; site m1,m2,m3; verify m1,m2,m3");
  for (const char* name : {"m1", "m2", "m3"}) stop(name, "etcd");
  EXPECT_NE(problem(work("update", {"m2"}), "no_majority").message.find("m1, m2, m3"),
            std::string::npos);
}

TEST_F(GuardsTest, OnlyTheStagesAfterARepairWaitForTheLostMajority) {
  const auto is_hurried = [](const Stage& s) {
    return s.vars.own.contains("clusterctl_look_wait");
  };
  stop("m2", "etcd");
  EXPECT_TRUE(std::ranges::none_of(accepted(work("update", {"m2"})).stages, is_hurried));
  stop("m3", "etcd");
  const Plan p = accepted(work("update", {"m2", "m3"}));
  EXPECT_TRUE(is_hurried(*stage(p, "check")) && is_hurried(*stage(p, "observe")));
  EXPECT_EQ(std::ranges::count_if(p.stages, is_hurried), 2);
}

TEST_F(GuardsTest, ANodeThatIsNoMemberIsNotDrained) {
  EXPECT_NE(stage(after_comparison({"w1"}, {}, {"swarm"}), "drain"), nullptr);
  EXPECT_EQ(stage(after_comparison({"w1"}, {"swarm"}), "drain"), nullptr);
}

TEST_F(GuardsTest, ANodeWhoseEngineDoesNotDifferIsNotDrained) {
  EXPECT_EQ(stage(after_comparison({"w1"}, {}, {"base"}), "drain"), nullptr);
  EXPECT_NE(stage(after_comparison({"w1"}, {}, {"base", ""}), "drain"), nullptr)
      << "the comparison may be incomplete";
}

TEST_F(GuardsTest, AnUpgradeOnlyVerifiesNodesThatHaveItsVersion) {
  for (const char* name : {"m1", "m2", "m3", "w1"}) {
    report_of(name, "docker").healthy = true;
    report_of(name, "docker").version = "20.10.24+dfsg1";
  }
  Json body{{"kind", "service-upgrade"}, {"services", Names{"docker"}}, {"version", "20.10"}};
  EXPECT_EQ(stages(accepted(body)), "verify m1,m2,m3,w1");
  body["version"] = "20.10.24";
  report_of("w1", "docker").version = "20.10.2";
  EXPECT_EQ(
      stages(accepted(body)),
      "verify m1,m2,m3; check w1; observe m1,m2,m3; drain w1; upgrade w1; verify w1; restore w1");
}

TEST_F(GuardsTest, TheLastHolderOfTheAddressWaitsForAnother) {
  take_ucarp_from({"m1", "m3"});
  for (const char* kind : {"demote", "decommission", "reboot", "maintenance-enter"}) {
    EXPECT_EQ(refused(work(kind, {"m2"})), Codes{"last_holder"}) << kind;
    const Problem last = problem(work(kind, {"m2"}), "last_holder");
    EXPECT_NE(last.message.find("10.0.0.200"), std::string::npos);
    EXPECT_NE(last.hint.find("`clusterctl node update m1`"), std::string::npos);
    EXPECT_EQ(refused(work(kind, {"m3"})), Codes{}) << kind;
  }
  Json regroup = work("update", {"m2"});
  regroup["host_group"] = "service-worker";
  EXPECT_EQ(refused(regroup), Codes{"last_holder"});
  Json forced = work("demote", {"m2"});
  forced["force"] = true;
  EXPECT_EQ(refused(forced), Codes{});
  EXPECT_EQ(problem(forced, "last_holder").node, "m2");
  fleet_.add("new");
  Json replace = work("replace", {"m2"});
  replace["with"] = "new";
  EXPECT_EQ(refused(replace), Codes{}) << "the new node takes the address over";
}

TEST_F(GuardsTest, AnUpdateThatRemovesTheAddressSaysSo) {
  fleet_.snapshot().globals = {{"vip_provider", "external"}};
  EXPECT_NE(problem(work("update"), "last_holder").message.find("will be gone"), std::string::npos);
}

TEST_F(GuardsTest, AdditionalCapabilitiesSurviveAChangeOfRole) {
  fleet_["w1"].spec.capabilities = {"can-run-user-containers", "gpu", "storage"};
  const std::string id = fleet_["w1"].id;
  EXPECT_EQ(accepted(work("promote", {"w1"})).work.changes.at(id).capabilities,
            (Names{"gpu", "storage", "ucp-controller"}));
  Json fewer = work("promote", {"w1"});
  fewer["capabilities"] = Names{"storage", "ucp-controller"};
  EXPECT_TRUE(problem(fewer, "loses_capabilities").message.starts_with("w1 loses gpu and"));
  fleet_.add("n4", "service-master").spec.capabilities = {"gpu", "ucp-controller"};
  const std::string other = fleet_["n4"].id;
  EXPECT_EQ(accepted(commission({"n4"}, "service-worker")).work.changes.at(other).capabilities,
            (Names{"can-run-user-containers", "gpu", "service-worker"}));
}

TEST_F(GuardsTest, AnIdentityConflictIsToldWithTheOtherReasons) {
  stop("m2", "etcd");
  fleet::set_condition(fleet_["m1"].status, fleet::condition::kIdentityConflict, "two", "", {});
  for (const char* kind : {"reboot", "decommission", "update"})
    EXPECT_EQ(refused(work(kind, {"m1"})), (Codes{"identity_conflict", "quorum"})) << kind;
}

}  // namespace
}  // namespace clusterctl::plan
