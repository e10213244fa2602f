// Where the registry may go, which role that gives, and how its members are counted.
#include <gtest/gtest.h>

#include "plan/ucp_fixture.h"

namespace clusterctl::plan {
namespace {

class Registry : public testing::Test {
 protected:
  Registry() {
    f_.manager("m1");
    for (const char* name : {"n1", "n2", "n3"}) f_.fleet.add(name, "service-worker");
    shared_storage(f_);
  }
  Result<Plan> plan(const Json& body) {
    return make_plan(f_.fleet.snapshot(), catalog_, *parse_request(body));
  }
  std::vector<std::string> refused(const Json& body) {
    std::vector<std::string> out;
    const auto p = plan(body);
    if (p) return out;
    for (const Problem& problem : p.error().problems) out.push_back(problem.code);
    return out;
  }
  using Codes = std::vector<std::string>;
  const catalog::Catalog catalog_ = ucp_catalog();
  UcpFleet f_;
};

TEST_F(Registry, ANodeVariableOrAGlobalSaysTheSameAsACapability) {
  f_.fleet.snapshot().globals["dtr_bootstrap_node_name"] = "n1";
  f_["n2"].spec.vars["dtr_replica"] = true;
  const auto p = plan({{"kind", "commission"}, {"nodes", {"n1", "n2", "n3"}}});
  ASSERT_TRUE(p) << p.error().line();
  const auto capabilities = [&](const std::string& n) {
    return p->work.changes.at(f_[n].id).capabilities;
  };
  EXPECT_EQ(capabilities("n1"),
            (Codes{"can-run-user-containers", "dtr-controller", "service-worker"}));
  EXPECT_EQ(capabilities("n2"),
            (Codes{"can-run-user-containers", "dtr-replica", "service-worker"}));
  EXPECT_EQ(capabilities("n3"), Codes{}) << "the others are as they were";
  for (const char* name : {"n1", "n2"})
    EXPECT_EQ(p->stages.back().services.at(f_[name].id).back(), "dtr") << name;
}

TEST_F(Registry, ANodeOfTheRegistryIsAWorkerWhateverItsGroup) {
  f_.fleet.snapshot().globals["dtr_bootstrap_node_name"] = "n1";
  const auto p =
      plan({{"kind", "commission"}, {"nodes", {"n1"}}, {"host_group", "service-master"}});
  ASSERT_TRUE(p) << p.error().line();
  EXPECT_EQ(p->work.roles.at(f_["n1"].id), fleet::Role::kWorker);
  EXPECT_EQ(p->work.changes.at(f_["n1"].id).capabilities, Codes{"dtr-controller"})
      << "nobody asked for ucp-controller, which the registry excludes";
  const auto& services = p->stages.back().services.at(f_["n1"].id);
  EXPECT_EQ(services, (Codes{"base", "docker", "ucp", "dtr"})) << "no etcd, no virtual address";
}

TEST_F(Registry, ContradictionsInEveryDirection) {
  const Json as_controller = commission({"n1"}, "service-worker", {"dtr-controller"});
  const Json as_replica = commission({"n1", "n2"}, "service-worker", {"dtr-replica"});
  f_["n1"].spec.vars["dtr_replica"] = true;
  EXPECT_EQ(refused(as_controller), Codes{"registry_contradiction"});
  f_["n1"].spec.vars["dtr_replica"] = "yes";
  EXPECT_EQ(refused(as_controller), Codes{"registry_contradiction"}) << "neither true nor false";
  f_["n1"].spec.vars["dtr_replica"] = false;
  EXPECT_EQ(refused(as_controller), Codes{});
  f_.registry("r1", "dtr-controller");
  EXPECT_EQ(refused(as_replica), Codes{"registry_contradiction"});
  f_["n1"].spec.vars = Json::object();
  EXPECT_EQ(refused(as_replica), Codes{});
  f_.fleet.snapshot().globals["dtr_bootstrap_node_name"] = "n1";
  EXPECT_EQ(refused(as_replica), Codes{"registry_contradiction"});
}

TEST_F(Registry, ComesUpInOneRequestWithItsClusterOrItsController) {
  EXPECT_EQ(refused(commission({"n1"}, "service-worker", {"dtr-replica"})), Codes{"no_registry"});
  f_["n2"].spec.capabilities = {"dtr-controller"};
  f_["n1"].spec.capabilities = {"dtr-replica"};
  EXPECT_EQ(refused({{"kind", "commission"}, {"nodes", {"n1", "n2"}}}), Codes{});
  f_.fleet.snapshot().nodes.erase(f_["m1"].id);
  EXPECT_EQ(refused({{"kind", "commission"}, {"nodes", {"n1", "n2"}}}),
            (Codes{"no_manager", "no_manager", "missing_service", "missing_service"}));
  f_["n3"].spec.host_group = "service-master";
  EXPECT_EQ(refused({{"kind", "commission"}, {"nodes", {"n1", "n2", "n3"}}}), Codes{});
}

TEST_F(Registry, PortsMeetOnlyWhereBothAreOpen) {
  // A worker's half of ucp opens no 443: only the registry does there.
  EXPECT_EQ(refused(commission({"n1"}, "service-worker", {"dtr-controller"})), Codes{});
  // A controller moved onto a port of etcd is told which variable moves it.
  f_.fleet.snapshot().globals["ucp_controller_port"] = 2379;
  const auto p = plan(commission({"n1"}, "service-master"));
  ASSERT_FALSE(p);
  EXPECT_NE(p.error().problems[0].hint.find("ucp_controller_port"), std::string::npos)
      << p.error().problems[0].hint;
}

TEST_F(Registry, ItsMembersAreCountedLikeAnyOthers) {
  for (const char* name : {"r1", "r2", "r3"})
    f_.registry(name, name == std::string("r1") ? "dtr-controller" : "dtr-replica");
  const auto down = [&](const std::string& name) {
    f_[name].status.presence = fleet::Presence::kDisappeared;
  };
  const Json live{{"kind", "decommission"}, {"nodes", {"r2"}}};
  const auto p = plan(live);
  ASSERT_TRUE(p) << p.error().line();
  EXPECT_EQ(p->quorum.at("dtr").total_before, 3);
  EXPECT_EQ(p->quorum.at("dtr").total_after, 2);
  EXPECT_EQ(p->quorum.count("etcd"), 0U);
  down("r3");
  EXPECT_EQ(refused(live), Codes{"quorum"}) << "two of three answer, one of two would not do";
  const Json dead{
      {"kind", "decommission"}, {"nodes", {"r3"}}, {"force", true}, {"powered_off", true}};
  EXPECT_EQ(refused(dead), Codes{});
  EXPECT_EQ(refused(commission({"n1"}, "service-worker", {"dtr-replica"})), Codes{"quorum"})
      << "a dead one is removed before a new one is added";
  down("r2");
  EXPECT_EQ(refused(dead), Codes{"quorum"});
}

TEST_F(Registry, AnObservationAsksItsMembersAsWell) {
  for (const char* name : {"r1", "r2"})
    f_.registry(name, name == std::string("r1") ? "dtr-controller" : "dtr-replica");
  f_.fleet.worker("w1");
  const auto asked = [&](const Json& body) {
    const auto p = plan(body);
    EXPECT_TRUE(p) << p.error().line();
    std::vector<std::string> out;
    for (const Stage& s : p->stages) {
      if (s.name != "observe") continue;
      for (const std::string& id : s.nodes) out.push_back(f_.fleet.snapshot().nodes.at(id).name);
      EXPECT_EQ(s.nodes.size(), s.services.size()) << "nobody is a peer as well";
      break;
    }
    return out;
  };
  EXPECT_EQ(asked({{"kind", "observe"}}), (Codes{"m1", "r1", "r2"}));
  EXPECT_EQ(asked({{"kind", "update"}, {"nodes", {"r2"}}, {"allow_outage", true}}),
            (Codes{"m1", "r1", "r2"}));
}

TEST_F(Registry, TheLastOneGoesOnlyWhenThatIsMeant) {
  f_.registry("r1", "dtr-controller");
  Json body{{"kind", "decommission"}, {"nodes", {"r1"}}};
  EXPECT_EQ(refused(body), (Codes{"quorum", "last_member"}));
  body["force"] = true;
  EXPECT_EQ(refused(body), Codes{"last_member"});
  body["vars"] = {{"dtr_remove_last", true}};
  EXPECT_EQ(refused(body), Codes{});
  body.erase("vars");
  body["nodes"] = {"m1", "r1"};
  EXPECT_EQ(refused(body), Codes{}) << "nothing of the cluster stays";
}

TEST_F(Registry, ItsNodesAreUpdatedOneByOne) {
  for (const char* name : {"r1", "r2", "r3"})
    f_.registry(name, name == std::string("r1") ? "dtr-controller" : "dtr-replica");
  const auto p =
      plan({{"kind", "update"}, {"nodes", {"r1", "r2", "r3"}}, {"max_unavailable", "3"}});
  ASSERT_TRUE(p) << p.error().line();
  std::map<int, size_t> sizes;
  std::map<int, bool> observe_first;
  for (const Stage& s : p->stages) {
    if (s.name == "site") sizes[s.batch] += s.nodes.size();
    if (s.name == "observe" && s.batch > 0) observe_first[s.batch] = true;
  }
  EXPECT_EQ(sizes, (std::map<int, size_t>{{1, 1}, {2, 1}, {3, 1}}));
  EXPECT_TRUE(observe_first[2] && observe_first[3]) << "looked at again before each further one";
}

TEST_F(Registry, ItsNodesAreNoControllersForTheToolThatUpgradesUcp) {
  f_.registry("r1", "dtr-controller");
  f_.registry("r2", "dtr-replica");
  f_.registry("r3", "dtr-replica");
  f_.manager("m2");
  f_.manager("m3");
  const auto p = plan({{"kind", "service-upgrade"}, {"services", {"ucp"}}, {"version", "3.3.4"}});
  ASSERT_TRUE(p) << p.error().line();
  std::map<int, std::string> verified;
  for (const Stage& s : p->stages) {
    if (s.name != "verify") continue;
    for (const std::string& id : s.nodes)
      verified[s.batch] += f_.fleet.snapshot().nodes.at(id).name + " ";
  }
  EXPECT_EQ(verified,
            (std::map<int, std::string>{{1, "m1 m2 m3 "}, {2, "r1 "}, {3, "r2 "}, {4, "r3 "}}));
}

TEST_F(Registry, ImagesAreBroughtWhereItsToolUpgradesReplicas) {
  for (const char* name : {"r1", "r2", "r3"})
    f_.registry(name, name == std::string("r1") ? "dtr-controller" : "dtr-replica");
  const auto p = plan({{"kind", "service-upgrade"}, {"services", {"dtr"}}, {"version", "2.8"}});
  ASSERT_TRUE(p) << p.error().line();
  const auto upgrade = std::find_if(p->stages.begin(), p->stages.end(),
                                    [](const Stage& s) { return s.name == "upgrade"; });
  ASSERT_NE(upgrade, p->stages.end());
  EXPECT_EQ(upgrade->nodes, Codes{f_["r1"].id});
  EXPECT_EQ(upgrade->peers, (Codes{f_["m1"].id, f_["r2"].id, f_["r3"].id}));
  EXPECT_EQ(upgrade->services.at(f_["r3"].id).back(), "dtr");
}

TEST_F(Registry, TheFirstManagerNamedBeginsTheCluster) {
  f_.fleet.snapshot().nodes.erase(f_["m1"].id);
  f_.fleet.snapshot().globals["ucp_bootstrap_node_name"] = "n2";
  const auto p = plan(commission({"n1", "n2", "n3"}, "service-master"));
  ASSERT_TRUE(p) << p.error().line();
  EXPECT_EQ(p->stages.back().vars.initiator, "n2");
  EXPECT_EQ(p->targets[0], f_["n2"].id);
}

TEST_F(Registry, TheControllersOwnMachineByAddressOrMachineId) {
  f_.fleet.snapshot().own_host.machine_id = "ABC";
  const Json request = commission({"n1"}, "service-worker");
  EXPECT_EQ(refused(request), Codes{});
  f_["n1"].status.hardware.emplace().machine_id = "abc";
  EXPECT_EQ(refused(request), Codes{"own_host"});
  Json covered = request;
  covered["controller_host"] = true;
  EXPECT_EQ(refused(covered), Codes{});
}

}  // namespace
}  // namespace clusterctl::plan
