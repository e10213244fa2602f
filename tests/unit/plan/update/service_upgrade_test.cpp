// service-upgrade: the order that the catalog says, the wish for the version, and what is refused
// before anything runs.
#include <gtest/gtest.h>

#include "plan/kinds.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class ServiceUpgradeTest : public PlanTest {
 protected:
  ServiceUpgradeTest() {
    catalog_ = *catalog::Catalog::parse_text(R"(
host_groups:
  service-master: {manager: true, capabilities: [ucp-controller]}
  service-worker: {manager: false, capabilities: [service-worker]}
defaults: {scheduler_provider: swarm-mode}
services:
  base: {on: all}
  docker: {on: all, needs: [base], version: docker_version, disrupts: node}
  etcd: {on: {role: manager}, needs: [base], version: etcd_version, quorum: members}
  swarm: {on: all, needs: [docker], quorum: members, schedules: true}
  panel: {on: all, needs: [swarm], version: panel_version, upgrade: cluster-then-workers, steps: minor}
  store: {on: {role: worker}, needs: [swarm], version: store_version, upgrade: cluster}
  clock: {on: all, when: clock_version, needs: [base], version: clock_version}
)",
                                             "test catalog");
    for (const char* name : {"m1", "m2", "m3"}) carry(fleet_.manager(name), {"panel"});
    for (const char* name : {"w1", "w2"}) carry(fleet_.worker(name), {"panel", "store"});
    fleet_.report();
  }

  static void carry(fleet::Node& node, const Names& more) {
    std::erase(node.status.applied->services, "ucarp");
    for (const std::string& service : more) node.status.applied->services.push_back(service);
    for (const std::string& service : node.status.applied->services) {
      node.status.services[service].healthy = true;
      node.status.services[service].version = "3.1.4+x";
    }
  }
  static Json upgrade(const std::string& service, const std::string& version) {
    return {{"kind", "service-upgrade"}, {"services", {service}}, {"version", version}};
  }
  // "1: upgrade m1 for m2, verify m1+m2; …"
  std::string batches(const Plan& p) {
    std::string out;
    int batch = 0;
    for (const Stage& s : p.stages) {
      if (s.batch == 0) continue;
      out += s.batch != batch ? (out.empty() ? "" : "; ") + std::to_string(s.batch) + ": " : ", ";
      batch = s.batch;
      out += s.name;
      for (size_t i = 0; i < s.nodes.size(); ++i) out += (i ? "+" : " ") + names(s.nodes)[i];
      for (size_t i = 0; i < s.about.size(); ++i) out += (i ? "+" : " for ") + names(s.about)[i];
    }
    return out;
  }
  std::string hint(const Json& body) {
    const auto p = plan(body);
    return p ? "" : p.error().problems[0].hint;
  }
};

TEST_F(ServiceUpgradeTest, DoesNotInstallAServiceThatItsVersionEnables) {
  Json body = upgrade("clock", "4.3");
  body["nodes"] = {"w1"};
  EXPECT_EQ(refused(body), Codes{"not_carried"});
  EXPECT_EQ(hint(body), "set clock_version and install it with `clusterctl node update w1`");
}

TEST_F(ServiceUpgradeTest, OursGoesManagerByManagerThenWorkersWithinTheBudget) {
  Json body = upgrade("docker", "4.0");
  body["drain"] = "never";
  const Plan p = accepted(body);
  EXPECT_EQ(p.title, "upgrade docker to 4.0 on 5 nodes");
  EXPECT_EQ(p.kind, "service-upgrade");
  EXPECT_EQ(batches(p),
            "1: hold-services m1, upgrade m1, verify m1, release-services m1; 2: observe m1+m2+m3, "
            "hold-services m2, upgrade m2, verify m2, release-services m2; 3: observe m1+m2+m3, "
            "hold-services m3, upgrade m3, verify m3, release-services m3; 4: hold-services w1, "
            "upgrade w1, verify w1, release-services w1; 5: hold-services w2, upgrade w2, verify "
            "w2, release-services w2");
  for (const Stage& s : p.stages) {
    if (s.name != "upgrade") continue;
    EXPECT_EQ(s.playbook, "upgrade.yml");
    EXPECT_EQ(s.vars.only_services, Names{"docker"});
  }
}

TEST_F(ServiceUpgradeTest, WhatStopsTheNodeDrainsItFirst) {
  Json body = upgrade("docker", "4.0");
  body["nodes"] = {"w1"};
  EXPECT_EQ(batches(accepted(body)), "1: drain w1, upgrade w1, verify w1, restore w1");
  EXPECT_EQ(batches(accepted(upgrade("etcd", "3.2"))).find("drain"), std::string::npos);
}

TEST_F(ServiceUpgradeTest, AToolOfTheVendorOrdersManagersAndWorkersFollowInBatches) {
  const Plan p = accepted(upgrade("panel", "3.2.0"));
  EXPECT_EQ(batches(p),
            "1: upgrade m1 for m2+m3, verify m1+m2+m3; 2: upgrade w1, verify w1; "
            "3: upgrade w2, verify w2");
  const Json shown = to_json(p, fleet_.snapshot());
  EXPECT_EQ(shown["stages"][2]["about"], Json({"m2", "m3"}));
  EXPECT_FALSE(shown["stages"][4].contains("about"));
}

TEST_F(ServiceUpgradeTest, OneCommandForAll) {
  EXPECT_EQ(batches(accepted(upgrade("store", "3.2"))), "1: upgrade w1 for w2, verify w1+w2");
}

TEST_F(ServiceUpgradeTest, TheCommandIsGivenOnTheSameNodeWhenAManagerFallsSilent) {
  Plan p = accepted(upgrade("store", "3.2"));
  Stage& stage = p.stages[2];
  ASSERT_EQ(stage.name, "upgrade");
  const std::string before = stage.vars.peer;
  fleet_[before].status.presence = fleet::Presence::kDisappeared;
  refresh_stage(stage, fleet_.snapshot(), catalog_, request(upgrade("store", "3.2")),
                {p.targets.begin(), p.targets.end()});
  EXPECT_NE(stage.vars.peer, before);
  EXPECT_EQ(names(stage.nodes), Names{"w1"});
}

TEST_F(ServiceUpgradeTest, TheVersionIsWantedOfEachNodeBesideOthers) {
  fleet_["m1"].spec.versions = {{"docker", "3.1"}, {"etcd", "3.1"}};
  const Plan p = accepted(upgrade("etcd", "3.2"));
  EXPECT_EQ(p.work.changes.size(), 3U) << "only managers carry it";
  const SpecChange& desired = p.work.changes.at(fleet_["m1"].id);
  EXPECT_EQ(*desired.versions,
            (std::map<std::string, std::string>{{"docker", "3.1"}, {"etcd", "3.2"}}));
  EXPECT_EQ(desired.host_group, "service-master");
}

TEST_F(ServiceUpgradeTest, AnOlderVersionIsRefused) {
  EXPECT_EQ(refused(upgrade("etcd", "3.0")), (Codes{"downgrade", "downgrade", "downgrade"}));
  EXPECT_EQ(hint(upgrade("etcd", "3.0")), "give 3.1.4+x or a newer version");
  EXPECT_EQ(refused(upgrade("etcd", "3.1")), Codes{}) << "3.1.4 is a 3.1";
  fleet_["m2"].status.services["etcd"].version = "";
  EXPECT_EQ(refused(upgrade("etcd", "2")), (Codes{"downgrade", "downgrade"})) << "not known of m2";
}

TEST_F(ServiceUpgradeTest, AMinorVersionIsLeftOutOnlyWhereThatIsAllowed) {
  EXPECT_EQ(refused(upgrade("etcd", "3.9")), Codes{});
  EXPECT_EQ(refused(upgrade("panel", "3.3")), Codes(5, "minor_left_out"));
  EXPECT_EQ(hint(upgrade("panel", "3.3")),
            "`clusterctl service upgrade panel --version 3.2.PATCH` first");
  EXPECT_EQ(refused(upgrade("panel", "4.0")), Codes{}) << "the service's own check knows its last";
  EXPECT_EQ(hint(upgrade("panel", "4.1")),
            "`clusterctl service upgrade panel --version 4.0.PATCH` first");
  EXPECT_EQ(refused(upgrade("panel", "5.0")), Codes(5, "minor_left_out"));
}

TEST_F(ServiceUpgradeTest, WhatCannotBeUpgradedIsRefused) {
  EXPECT_EQ(refused(upgrade("swarm", "4.0")), Codes{"no_version"});
  EXPECT_EQ(hint(upgrade("swarm", "4.0")),
            "services that have one: docker, etcd, panel, store, clock");
  EXPECT_EQ(refused(upgrade("dokcer", "4.0")), Codes{"unknown_service"});
  Json body = upgrade("docker", "4.0");
  body["vars"] = {{"docker_version", "5.0"}};
  EXPECT_EQ(refused(body), Codes{"not_for_kind"});
  fleet_.report({"m3"});
  EXPECT_EQ(refused(upgrade("etcd", "3.2")), Codes(2, "quorum")) << "as in an update";
}

TEST_F(ServiceUpgradeTest, NodesInMaintenanceAreLeftOut) {
  fleet_["w2"].status.lifecycle = fleet::Lifecycle::kMaintenance;
  fleet_["w2"].status.maintenance.emplace().kind = "maintenance-enter";
  fleet_.snapshot().cluster.max_unavailable = "2";
  const Plan p = accepted(upgrade("docker", "4.0"));
  EXPECT_EQ(names(p.targets), (Names{"m1", "m2", "m3", "w1"}));
  EXPECT_EQ(p.warnings[0].code, "left_out");
}

TEST(ServiceUpgradeRequest, Form) {
  const auto codes = [](const Json& body) {
    std::vector<std::string> out;
    const auto r = parse_request(body);
    for (const Problem& p : r ? std::vector<Problem>() : r.error().problems) out.push_back(p.code);
    return out;
  };
  using Codes = std::vector<std::string>;
  Json body{{"kind", "service-upgrade"}, {"services", {"docker"}}, {"version", "24.0"}};
  EXPECT_EQ(codes(body), Codes{});
  EXPECT_EQ(to_json(*parse_request(body)), body);
  body["version"] = 24.1;
  EXPECT_EQ(codes(body), Codes{"number_as_version"});
  body["version"] = "latest";
  EXPECT_EQ(codes(body), Codes{"bad_version"});
  body["version"] = "24; reboot";
  EXPECT_EQ(codes(body), Codes{"bad_version"});
  body.erase("version");
  EXPECT_EQ(codes(body), Codes{"upgrade_form"});
  body["version"] = "24.0";
  body["services"] = {"docker", "etcd"};
  EXPECT_EQ(codes(body), Codes{"upgrade_form"});
  EXPECT_EQ(codes({{"kind", "update"}, {"version", "24.0"}}), Codes{"not_for_kind"});
}

}  // namespace
}  // namespace clusterctl::plan
