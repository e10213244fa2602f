// Tests the vendors' limits in the shipped catalog. The plan refuses what cannot work, and only
// warns a cluster that already runs so.
#include <gtest/gtest.h>

#include "base/strings.h"
#include "plan/drift/added_services.h"
#include "plan/drift/drift.h"
#include "plan/drift/reloads.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class VendorRules : public PlanTest {
 protected:
  VendorRules() {
    catalog_ = *catalog::Catalog::read(SOURCE_DIR "/playbooks/catalog.yml");
    set("scheduler_provider", "ucp-swarm");
    set("ucp_version", "3.8.8");
    fleet_.add("new");
  }

  void set(const std::string& name, Json value) {
    fleet_.snapshot().globals[name] = std::move(value);
  }
  // Makes three managers and two workers that run these versions.
  void cluster(const std::string& ucp, const std::string& engine,
               const std::string& etcd = "3.4.23") {
    for (const char* name : {"m1", "m2", "m3"}) fleet_.manager(name);
    for (const char* name : {"w1", "w2"}) fleet_.worker(name);
    fleet_.report();
    set("ucp_version", ucp);
    const std::map<std::string, std::string> versions{
        {"ucp", ucp}, {"docker", engine}, {"etcd", etcd}};
    for (fleet::Node& node : fleet_.all()) {
      if (!node.status.applied) continue;
      node.status.applied->services.emplace_back("ucp");
      for (const std::string& service : node.status.applied->services) {
        node.status.services[service].healthy = true;
        if (versions.contains(service))
          node.status.services[service].version = versions.at(service);
      }
    }
  }
  void drain(const std::string& name) {
    fleet_[name].spec.availability = fleet::Availability::kDrain;
    fleet_[name].status.applied->availability = fleet::Availability::kDrain;
  }
  static Json upgrade(const std::string& service, const std::string& version) {
    return {{"kind", "service-upgrade"}, {"services", {service}}, {"version", version}};
  }
  std::set<std::string> reasons(const Json& body) {
    const auto codes = refused(body);
    return {codes.begin(), codes.end()};
  }
  bool warns(const Json& body, const std::string& code) {
    return std::ranges::any_of(accepted(body).warnings,
                               [&](const Problem& p) { return p.code == code; });
  }
  using Set = std::set<std::string>;
  const Json first_ = commission({"new"}, "service-master");
  const Json worker_ = commission({"new"}, "service-worker");
  const Json update_ = {{"kind", "update"}};
};

TEST_F(VendorRules, Engine29NeedsARecentUcp) {
  cluster("3.8.8", "25.0.14");
  EXPECT_EQ(reasons(upgrade("docker", "29.2.1")), Set{"version_too_old"});
  EXPECT_EQ(reasons(upgrade("docker", "25.0.15")), Set{});
  set("ucp_version", "3.8.12");
  EXPECT_EQ(reasons(upgrade("docker", "29.2.1")), Set{"version_too_old"})
      << "the variable alone has not upgraded UCP";
}

TEST_F(VendorRules, Engine29IsFreeWithoutUcp) {
  set("scheduler_provider", "swarm-mode");
  set("docker_version", "29.2.1");
  EXPECT_EQ(reasons(first_), Set{});
}

TEST_F(VendorRules, AClusterThatRunsWithWrongVersionsCanBeRepairedAndExtended) {
  cluster("3.2.8", "29.2.1", "3.3.25");
  set("docker_version", "29.2.1");
  EXPECT_TRUE(warns(update_, "version_too_old"));
  EXPECT_TRUE(warns(update_, "version_unsupported"));
  EXPECT_TRUE(warns(worker_, "version_too_old"));
  EXPECT_EQ(reasons(upgrade("ucp", "3.3.4")), Set{});
  EXPECT_EQ(reasons(upgrade("etcd", "3.4.30")), Set{});
}

TEST_F(VendorRules, Ucp39IsReachedOnlyFrom3811) {
  cluster("3.8.8", "25.0.14");
  EXPECT_NE(dump(plan(upgrade("ucp", "3.9.2"))).find("upgrade ucp --version 3.8.11` first"),
            std::string::npos);
  for (fleet::Node& node : fleet_.all()) node.status.services["ucp"].version = "3.8.11";
  EXPECT_EQ(reasons(upgrade("ucp", "3.9.2")), Set{});
}

TEST_F(VendorRules, TheEngineCanBeUpgradedAheadOfAChosenUcp) {
  cluster("3.8.11", "23.0.15");
  set("ucp_version", "3.9.2");
  set("docker_version", "25.0.14");
  EXPECT_EQ(reasons(upgrade("ucp", "3.9.2")), Set{"version_too_old"});
  EXPECT_EQ(reasons(upgrade("docker", "25.0.14")), Set{});
}

TEST_F(VendorRules, EtcdMustFitItsUsers) {
  for (const auto& [version, alone, with_volplugin] : {std::tuple{"3.3", false, false},
                                                       {"3.4", true, true},
                                                       {"3", true, true},
                                                       {"3.6.1", true, false}}) {
    set("etcd_version", version);
    set("volplugin_version", nullptr);
    EXPECT_EQ(reasons(first_), alone ? Set{} : Set{"version_unsupported"}) << version;
    set("volplugin_version", "v0.3.0");
    EXPECT_EQ(reasons(first_), with_volplugin ? Set{} : Set{"version_unsupported"}) << version;
  }
}

TEST_F(VendorRules, AServiceWorkerThatWasSetUpWithoutVolpluginStaysSo) {
  cluster("3.8.8", "25.0.14");
  set("volplugin_version", "v0.3.0");
  fleet::Node& node = fleet_["w1"];
  node.status.applied->capabilities = {"service-worker"};
  const auto gets_driver = [&] {
    return contains(desired_services(catalog_, node, fleet_.snapshot().globals), "volplugin");
  };
  EXPECT_TRUE(gets_driver());
  node.status.applied->vars["volplugin_version"] = "a digest";
  EXPECT_FALSE(gets_driver());
  node.status.applied->services.emplace_back("volplugin");
  EXPECT_TRUE(gets_driver());
}

TEST_F(VendorRules, TheEntryOfVolpluginIn110IsNoDrift) {
  catalog::Service former = *catalog_.service("volplugin");
  former.on[1].capabilities = {"can-run-user-containers"};
  EXPECT_TRUE(contains(former.formerly, entry_digest(former)));
}

TEST_F(VendorRules, AnEngineWithAFaultyReloadIsRestarted) {
  cluster("3.8.11", "");
  const Json vars{{"docker_daemon_options", {{"debug", true}}}};
  const std::pair<const char*, bool> cases[] = {{"18.09.9", false}, {"20.10.24+dfsg1", true},
                                                {"28.5.2", false},  {"29.2.1", false},
                                                {"29.20.0", true},  {"", false}};
  for (const auto& [version, reloads] : cases) {
    fleet_["w1"].status.services["docker"].version = version;
    EXPECT_EQ(is_reloaded(fleet_.snapshot(), catalog_, fleet_["w1"], "docker_daemon_options", vars),
              reloads)
        << version;
  }
}

TEST_F(VendorRules, UcpNeedsActiveNodes) {
  cluster("3.8.8", "25.0.14");
  Json paused = worker_;
  paused["availability"] = "pause";
  EXPECT_EQ(reasons(paused), Set{"not_active"});
  Json draining = upgrade("ucp", "3.8.11");
  draining["drain"] = "always";
  EXPECT_EQ(reasons(draining), Set{"not_active"});
  drain("w1");
  EXPECT_EQ(reasons({{"kind", "promote"}, {"nodes", {"w1"}}}), Set{"not_active"});
  EXPECT_TRUE(reasons(upgrade("ucp", "3.8.11")).contains("not_active"));
  EXPECT_EQ(reasons({{"kind", "update"}, {"nodes", {"w1"}}}), Set{});
}

TEST_F(VendorRules, ANodeInMaintenanceHoldsUpAnUpgradeOfUcp) {
  cluster("3.8.8", "25.0.14");
  fleet_["w2"].status.lifecycle = fleet::Lifecycle::kMaintenance;
  fleet_["w2"].status.maintenance.emplace();
  EXPECT_NE(
      dump(plan(upgrade("ucp", "3.8.11"))).find("`clusterctl node maintenance exit w2` first"),
      std::string::npos);
}

TEST_F(VendorRules, TheSuccessorOfADrainedNodeIsActive) {
  cluster("3.8.8", "25.0.14");
  drain("w1");
  const Plan p = accepted({{"kind", "replace"}, {"nodes", {"w1"}}, {"with", "new"}});
  EXPECT_EQ(p.work.changes.at(fleet_["new"].id).availability, fleet::Availability::kActive);
}

TEST_F(VendorRules, RangesOfANewClusterMustNotCollide) {
  const std::vector<std::pair<Json, std::string>> cases{
      {Json::object(), "accepted"},
      {{{"ucp_install_options", {"--pod-cidr=10.50.0.0/16"}}}, "default address pool 10.0.0.0/8"},
      {{{"ucp_install_options", {"--pod-cidr", "10.0.0.0/16"}}}, "the address 10.0.0."},
      {{{"ucp_pod_cidr", "10.50.0.0/16"}, {"swarm_address_pools", {"10.60.0.0/16"}}}, "accepted"},
      {{{"swarm_address_pools", {"192.168.8.0/22"}}}, "address pool 192.168.8.0/22"},
      {{{"ucp_service_cidr", "10.0.0.192/26"}}, "service_vip 10.0.0.200"},
      {{{"ucp_service_cidr", "192.168.4.0/24"}}, "overlaps its pod range"},
      {{{"ucp_pod_cidr", "pods"}}, "is not a network"},
      {{{"ucp_pod_cidr", "10.0.0.0/16"}, {"ucp_install_options", {"--swarm-only"}}}, "accepted"},
      {{{"ucp_pod_cidr", "10.0.0.0/16"}, {"ucp_version", "2.2.5"}}, "accepted"},
      {{{"ucp_pod_cidr", "10.0.0.0/16"}, {"ucp_accept_risks", {"ucp_address_range"}}}, "accepted"},
  };
  for (const auto& [vars, text] : cases) {
    Json body = first_;
    body["vars"] = vars;
    EXPECT_NE(dump(plan(body)).find(text), std::string::npos) << vars << dump(plan(body));
  }
}

TEST_F(VendorRules, AClusterInsideItsPodRangeCanStillGrow) {
  cluster("3.8.8", "25.0.14");
  set("ucp_pod_cidr", "10.0.0.0/16");
  EXPECT_TRUE(warns(worker_, "ucp_address_range"));
}

TEST_F(VendorRules, APrefixIsNoVersionOfUcp) {
  cluster("3.8.11", "25.0.14");
  EXPECT_EQ(reasons(upgrade("ucp", "3.8")), Set{"version_incomplete"});
  set("ucp_version", "3.8");
  EXPECT_EQ(reasons(upgrade("ucp", "3.8.11")), Set{});
}

TEST_F(VendorRules, ARegistryNodeIsNotDrainedForARestart) {
  cluster("3.8.11", "25.0.14");
  set("dtr_version", "2.9.27");
  set("registry_address", "registry.example.com");
  fleet::Node& node = fleet_["w1"];
  node.status.applied->capabilities = {"dtr-controller"};
  node.status.applied->services.emplace_back("dtr");
  Json engine = upgrade("docker", "25.0.15");
  for (Json body : {Json{{"kind", "reboot"}}, engine}) {
    body["nodes"] = {"w1"};
    body["allow_outage"] = true;
    EXPECT_TRUE(warns(body, "not_drained")) << body;
    for (const Stage& s : accepted(body).stages) {
      for (const auto& [id, to] : s.availability) EXPECT_EQ(to, fleet::Availability::kActive);
    }
  }
  EXPECT_TRUE(warns({{"kind", "maintenance-enter"},
                     {"nodes", {"w1"}},
                     {"reason", "disk"},
                     {"allow_outage", true}},
                    "stays_down"));
}

TEST_F(VendorRules, ARegistryNodeNeedsEightGigabytes) {
  cluster("3.8.8", "25.0.14");
  set("dtr_version", "2.9.27");
  set("dtr_storage", "nfs");
  set("registry_address", "registry.example.com");
  const Json registry = commission({"new"}, "service-worker", {"dtr-controller"});
  fleet_["new"].status.hardware.emplace().memory_mb = 7000;
  EXPECT_EQ(reasons(registry), Set{"too_little_memory"});
  fleet_["new"].status.hardware->memory_mb = 7680;  // what a machine of 8 GB reports
  EXPECT_EQ(reasons(registry), Set{});
}

}  // namespace
}  // namespace clusterctl::plan
