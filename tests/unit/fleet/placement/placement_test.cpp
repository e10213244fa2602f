#include "fleet/placement/placement.h"

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "fakes/fleet_builder.h"

namespace clusterctl::fleet {
namespace {

// One candidate of each role on a cluster with one manager, everything in order: each test breaks
// one thing.
class PlacementTest : public testing::Test {
 protected:
  PlacementTest() {
    fleet_.manager("m1");
    fleet_.add("n1");
    fleet_.add("n2");
    input_.snapshot = &fleet_.snapshot();
    input_.managers = {&fleet_["m1"]};
    input_.peer = &fleet_["m1"];
    input_.registry = {"dtr-controller", "dtr-replica", {"ucp-controller"}};
  }
  Candidate& candidate(const std::string& name, Role role = Role::kWorker) {
    Candidate c;
    c.node = &fleet_[name];
    c.role = role;
    c.host_group = role == Role::kManager ? "service-master" : "service-worker";
    c.services = {"base", "docker"};
    input_.candidates.push_back(c);
    return input_.candidates.back();
  }
  std::vector<std::string> codes() {
    std::vector<std::string> out;
    const Findings found = check_placement(input_);
    for (const Problem& p : found.problems.list()) {
      out.push_back(p.code);
      EXPECT_FALSE(p.message.empty());
      EXPECT_FALSE(p.hint.empty()) << p.code;
      EXPECT_FALSE(p.node.empty()) << p.code;
    }
    for (const Problem& p : found.warnings) out.push_back("warning " + p.code);
    return out;
  }
  using Codes = std::vector<std::string>;

  FleetBuilder fleet_;
  Placement input_;
};

TEST_F(PlacementTest, NothingWrong) {
  candidate("n1");
  candidate("n2");
  EXPECT_EQ(codes(), Codes{});
}

TEST_F(PlacementTest, NotAcceptedOrNotInService) {
  candidate("n1");
  fleet_["n1"].spec.acceptance = Acceptance::kPending;
  EXPECT_EQ(codes(), Codes{"not_accepted"});
  fleet_["n1"].spec.acceptance = Acceptance::kRejected;
  EXPECT_EQ(codes(), Codes{"not_accepted"});
  fleet_["n1"].spec.acceptance = Acceptance::kAccepted;
  fleet_["n1"].spec.allocation = Allocation::kSpare;
  EXPECT_EQ(codes(), Codes{"not_in_service"});
  fleet_["n1"].spec.allocation = Allocation::kRetired;
  EXPECT_EQ(codes(), Codes{"not_in_service"});
  fleet_["n1"].spec.allocation = Allocation::kInService;
  set_condition(fleet_["n1"].status, condition::kIdentityConflict, "n9 answers", "", at(1));
  EXPECT_EQ(codes(), Codes{"identity_conflict"});
}

TEST_F(PlacementTest, AWorkerNeedsAManager) {
  candidate("n1");
  input_.peer = nullptr;
  EXPECT_EQ(codes(), Codes{"no_reachable_manager"});
  input_.managers.clear();
  EXPECT_EQ(codes(), Codes{"no_manager"});
  candidate("n2", Role::kManager);
  EXPECT_EQ(codes(), Codes{}) << "the manager comes in the same request";
}

TEST_F(PlacementTest, AFurtherManagerNeedsOneThatAnswers) {
  candidate("n1", Role::kManager).vars = {{"service_vip", "10.0.0.100"}};
  input_.peer = nullptr;
  EXPECT_EQ(codes(), (Codes{"no_reachable_manager", "warning even_managers"}));
}

TEST_F(PlacementTest, IdentitiesAreUnique) {
  candidate("n1");
  candidate("n2");
  fleet_["n1"].spec.addr = fleet_["m1"].spec.addr;
  EXPECT_EQ(codes(), Codes{"same_addr"});
  fleet_["n1"].spec.addr = "fd00::1";
  fleet_["n2"].spec.addr = "FD00:0::1";
  EXPECT_EQ(codes(), Codes{"same_addr"});
  fleet_["n2"].spec.addr = "n2.example.com";
  fleet_["n1"].status.hardware = fleet_["m1"].status.hardware = Hardware{};
  EXPECT_EQ(codes(), Codes{}) << "empty values are not equal";
  fleet_["n1"].status.hardware->machine_id = fleet_["m1"].status.hardware->machine_id = "abc";
  EXPECT_EQ(codes(), Codes{"warning same_machine_id"}) << "that may have changed";
  input_.just_checked = true;
  EXPECT_EQ(codes(), Codes{"same_machine_id"});
  fleet_["m1"].status.lifecycle = Lifecycle::kDecommissioned;
  EXPECT_EQ(codes(), Codes{}) << "only commissioned ones count";
}

TEST_F(PlacementTest, EqualSerials) {
  candidate("n1");
  Hardware& mine = fleet_["n1"].status.hardware.emplace();
  Hardware& theirs = fleet_["m1"].status.hardware.emplace();
  for (const char* nothing :
       {"", "0", "None", "To Be Filled By O.E.M.", "000000", "Not Specified"}) {
    mine.serial = theirs.serial = nothing;
    EXPECT_EQ(codes(), Codes{}) << nothing;
  }
  mine.serial = "FCH1234";
  theirs.serial = "fch1234 ";
  EXPECT_EQ(codes(), Codes{"same_serial"}) << "nothing tells them apart";
  mine.machine_id = "a";
  theirs.machine_id = "b";
  EXPECT_EQ(codes(), Codes{"warning shared_serial"}) << "two installations that both answer";
  fleet_["m1"].status.presence = Presence::kDisappeared;
  EXPECT_EQ(codes(), Codes{"same_serial"}) << "most likely installed again";
  mine.macs = {"00:25:b5:00:00:01"};
  theirs.macs = {"00:25:b5:00:00:02"};
  EXPECT_EQ(codes(), Codes{"warning shared_serial"}) << "blades of one enclosure, one is off";
}

TEST_F(PlacementTest, TheVirtualAddress) {
  Candidate& c = candidate("n1", Role::kManager);
  candidate("n2", Role::kManager);
  Candidate& first = input_.candidates[0];
  (void)c;
  EXPECT_EQ(codes(), (Codes{"vip_required", "vip_required"}));
  for (Candidate& each : input_.candidates) each.vars = {{"vip_provider", "external"}};
  EXPECT_EQ(codes(), Codes{});
  const auto vip = [&](const Json& value) {
    for (Candidate& each : input_.candidates)
      each.vars = {{"service_vip", value}, {"control_subnet", "10.0.0.0/24"}};
  };
  vip("10.0.0.100");
  EXPECT_EQ(codes(), Codes{});
  vip("10.0.1.100");
  EXPECT_EQ(codes(), (Codes{"vip_outside", "vip_outside"}));
  vip("10.0.0.255");
  EXPECT_EQ(codes(), (Codes{"vip_outside", "vip_outside"}));
  vip("fd00::1");
  EXPECT_EQ(codes(), (Codes{"vip_outside", "vip_outside"}));
  vip(fleet_["m1"].spec.addr);
  EXPECT_EQ(codes(), (Codes{"vip_taken", "vip_taken"}));
  for (const Json& bad :
       {Json("vip"), Json("10.0.0.1/24"), Json(7), Json("$(id)"), Json::array({1})}) {
    vip(bad);
    EXPECT_EQ(codes(), (Codes{"bad_vip", "bad_vip"})) << bad;
  }
  vip("10.0.0.100");
  first.vars["service_vip"] = "10.0.0.101";
  EXPECT_EQ(codes(), Codes{"vip_differs"});
  vip("10.0.0.100");
  first.vars["control_subnet"] = "nonsense";
  EXPECT_EQ(codes(), Codes{"bad_subnet"});
}

TEST_F(PlacementTest, OneManagerNeedsNoVirtualAddress) {
  input_.managers.clear();
  input_.peer = nullptr;
  candidate("n1", Role::kManager);
  EXPECT_EQ(codes(), Codes{});
}

TEST_F(PlacementTest, VipWorksInIpv6) {
  input_.managers.clear();
  input_.peer = nullptr;
  candidate("n1", Role::kManager).vars = {{"service_vip", "fd00::100"},
                                          {"control_subnet", "fd00::/64"}};
  EXPECT_EQ(codes(), Codes{});
  fleet_["n2"].spec.addr = "FD00::0:100";
  EXPECT_EQ(codes(), Codes{"vip_taken"});
}

TEST_F(PlacementTest, RegistryNodes) {
  const Json nfs{{"dtr_storage", "nfs"}};
  Candidate& a = candidate("n1");
  a.vars = nfs;
  a.capabilities = {"dtr-controller", "ucp-controller"};
  EXPECT_EQ(codes(), Codes{"ucp_with_dtr"});
  a.capabilities = {"dtr-controller", "dtr-replica"};
  EXPECT_EQ(codes(), Codes{"dtr_twice"});
  a.capabilities = {"dtr-controller"};
  EXPECT_EQ(codes(), Codes{});
  Candidate& b = candidate("n2");
  b.vars = nfs;
  b.capabilities = {"dtr-controller"};
  EXPECT_EQ(codes(), (Codes{"second_dtr_controller", "warning even_registry"}));
}

TEST_F(PlacementTest, WhatIsSaidOfStorageNamesTheMachine) {
  Candidate& c = candidate("n1");
  c.capabilities = {"dtr-controller"};
  const auto message = [&] {
    const Findings found = check_placement(input_);
    return found.problems.empty() ? found.warnings.at(0).message : found.problems.list()[0].message;
  };
  EXPECT_TRUE(message().starts_with("n1 keeps the images")) << "nobody has looked at it yet";
  Hardware& h = fleet_["n1"].status.hardware.emplace();
  h.series = "other";
  EXPECT_TRUE(message().starts_with("n1 keeps the images"));
  h.series = "c-series";
  EXPECT_TRUE(message().starts_with("n1 (c-series) keeps the images")) << message();
  h.vendor = "Cisco Systems Inc";
  h.model = "UCSB-B200-M4\nx";
  h.series = "b-series";
  EXPECT_EQ(codes(), Codes{"local_storage_on_blade"});
  EXPECT_TRUE(message().starts_with("n1 (b-series, \"Cisco Systems Inc UCSB-B200-M4 x\") is a"))
      << message();
}

TEST_F(PlacementTest, WhereNodesReachTheRegistry) {
  Candidate& c = candidate("n1");
  const auto with = [&](const Json& address) {
    c.vars = {{"registry_address", address}};
    return codes();
  };
  for (const char* fine :
       {"registry.example.com", "registry.example.com:5000", "registry:5000", "10.0.0.50",
        "10.0.0.50:443", "localhost", "[fd00::1]:5000", "[fd00::1]"})
    EXPECT_EQ(with(fine), Codes{}) << fine;
  for (const char* wrong :
       {"registry", "https://registry.example.com", "registry.example.com/x", "a.b:0", "a.b:65536",
        "a.b:", ":5000", "10.0.0.300", "fd00::1", "a.b:5000 x", "[x]:5000", "[]", "[fd00::1"})
    EXPECT_EQ(with(wrong), Codes{"bad_registry_address"}) << wrong;
  EXPECT_EQ(with(""), Codes{}) << "no registry, nothing to reach";
  input_.registry_services = {"dtr"};
  c.services.push_back("dtr");
  EXPECT_EQ(with(""), Codes{"registry_address_missing"});
  EXPECT_EQ(with(Json()), Codes{"registry_address_missing"});
  EXPECT_EQ(with("10.0.0.50"), Codes{});
}

TEST_F(PlacementTest, ARegistryThatSomebodyElseProvides) {
  Candidate& c = candidate("n1");
  c.capabilities = {"dtr-controller"};
  c.vars = {{"dtr_storage", "nfs"}, {"registry_provider", "external"}};
  c.registry_unmet = {"registry_provider"};
  EXPECT_EQ(codes(), Codes{"registry_not_made"});
  c.registry_unmet = {"registry_provider", "scheduler_provider"};
  EXPECT_EQ(codes(), Codes{"registry_not_made"});
  c.vars["registry_provider"] = "none";
  EXPECT_EQ(codes(), Codes{"warning registry_not_made"})
      << "the operator has chosen neither UCP nor a registry";
  c.vars["registry_provider"] = "dtr";
  c.registry_unmet = {"scheduler_provider"};
  EXPECT_EQ(codes(), Codes{"registry_not_made"});
}

TEST_F(PlacementTest, Memory) {
  candidate("n1").memory_mb = 4096;
  EXPECT_EQ(codes(), Codes{}) << "unknown hardware is no reason";
  fleet_["n1"].status.hardware = Hardware{};
  EXPECT_EQ(codes(), Codes{});
  fleet_["n1"].status.hardware->memory_mb = 4095;
  EXPECT_EQ(codes(), Codes{"too_little_memory"});
  fleet_["n1"].status.hardware->memory_mb = 4096;
  EXPECT_EQ(codes(), Codes{});
}

TEST_F(PlacementTest, Ports) {
  Candidate& c = candidate("n1");
  c.ports = {{"ucp", "ucp_controller_port", 443}, {"dtr", "dtr_https_port", 443}};
  EXPECT_EQ(codes(), Codes{"port_conflict"});
  const Problem p = check_placement(input_).problems.list()[0];
  EXPECT_EQ(p.message, "n1: ucp (ucp_controller_port) and dtr (dtr_https_port) both use port 443");
  EXPECT_EQ(p.hint, "set dtr_https_port to a free port");
  c.ports = {{"ucp", "ucp_controller_port", 0}};
  EXPECT_EQ(codes(), Codes{"bad_port"});
  c.ports = {{"a", "", 80}, {"b", "", 80}};
  EXPECT_EQ(codes(), Codes{"port_conflict"});
}

TEST_F(PlacementTest, ServicesTogether) {
  Candidate& c = candidate("n1");
  c.forbids = {{"dtr", "contiv_network"}};
  c.services = {"dtr"};
  EXPECT_EQ(codes(), Codes{});
  c.services = {"contiv_network", "dtr"};
  EXPECT_EQ(codes(), Codes{"forbidden_together"});
  c.forbids.clear();
  c.needs = {{"dtr", "ucp"}};
  EXPECT_EQ(codes(), Codes{"missing_service"});
  fleet_["m1"].status.services["ucp"].healthy = false;
  EXPECT_EQ(codes(), Codes{"missing_service"});
  fleet_["m1"].status.services["ucp"].healthy = true;
  EXPECT_EQ(codes(), Codes{});
  fleet_["m1"].status.services.erase("ucp");
  candidate("n2").services = {"ucp"};
  EXPECT_EQ(codes(), Codes{}) << "comes in the same request";
}

TEST_F(PlacementTest, Versions) {
  Candidate& c = candidate("n1");
  c.version_variables = {{"docker", "docker_version"}};
  c.vars = {{"docker_version", "20.10"}};
  EXPECT_EQ(codes(), Codes{});
  c.vars = {{"docker_version", 20.1}};
  EXPECT_EQ(codes(), Codes{"number_as_version"});
  c.vars = {{"docker_version", 27}};
  EXPECT_EQ(codes(), Codes{}) << "it loses nothing, and may be set";
  c.vars = Json::object();
  c.unknown_services = {"dokcer"};
  EXPECT_EQ(codes(), Codes{"unknown_service"});
}

TEST_F(PlacementTest, AServiceWithoutAVersionOfItsOwn) {
  Candidate& c = candidate("n1");
  c.version_variables = {{"docker", "docker_version"}, {"ucp", "ucp_version", true}};
  EXPECT_EQ(codes(), Codes{"version_missing"});
  c.vars = {{"ucp_version", ""}};
  EXPECT_EQ(codes(), Codes{"version_missing"});
  c.vars = {{"ucp_version", "3.2.5"}};
  EXPECT_EQ(codes(), Codes{});
}

TEST_F(PlacementTest, AnEngineThatIsTooOld) {
  Candidate& c = candidate("n1");
  c.version_variables = {{"docker", "docker_version"}, {"ucp", "ucp_version", true}};
  c.least = {{"ucp", "docker", {{"2.2", "17.06"}, {"3.1", "18.09"}, {"3.10", "25.0"}}}};
  const auto with = [&](const std::string& ucp, const std::string& docker) {
    c.vars = {{"ucp_version", ucp}, {"docker_version", docker}};
    return codes();
  };
  EXPECT_EQ(with("3.1.2", "17.06.2"), Codes{"version_too_old"});
  EXPECT_EQ(with("3.1.2", "18.09.1"), Codes{});
  EXPECT_EQ(with("3.9", "18.09"), Codes{}) << "3.10 comes after 3.9";
  EXPECT_EQ(with("3.10.1", "20.10"), Codes{"version_too_old"});
  EXPECT_EQ(with("2.1", "1.13"), Codes{}) << "nothing is known of such an old one";
  EXPECT_EQ(with("latest", "1.13"), Codes{});
  EXPECT_EQ(with("3.1.2", ""), Codes{}) << "nobody has seen its engine";
  fleet_["n1"].status.services["docker"].version = "17.06.2";
  EXPECT_EQ(with("3.1.2", ""), Codes{"version_too_old"});
  EXPECT_EQ(with("3.1.2", "18.09"), Codes{}) << "what is chosen is installed";
}

TEST_F(PlacementTest, ProvidersNobodyKnows) {
  Candidate& c = candidate("n1");
  input_.choices = {{"registry_provider", {"dtr", "external", "none"}}};
  for (const Json& fine : {Json(), Json(""), Json("dtr"), Json("none")}) {
    c.vars = {{"registry_provider", fine}};
    EXPECT_EQ(codes(), Codes{}) << fine;
  }
  for (const Json& wrong : {Json("extrenal"), Json(7), Json::array({"dtr"}), Json(true)}) {
    c.vars = {{"registry_provider", wrong}};
    EXPECT_EQ(codes(), Codes{"unknown_provider"}) << wrong;
  }
}

TEST_F(PlacementTest, ManagerCounts) {
  input_.managers.clear();
  input_.peer = nullptr;
  const Json vars{{"service_vip", "10.0.0.100"}};
  for (int n = 1; n <= 9; ++n) {
    const std::string name = "k" + std::to_string(n);
    fleet_.add(name);
    candidate(name, Role::kManager).vars = vars;
    Codes want;
    if (n % 2 == 0) want.push_back("warning even_managers");
    if (n > 7) want.push_back("warning many_managers");
    EXPECT_EQ(codes(), want) << n;
  }
  const auto warnings = check_placement(input_).warnings;
  EXPECT_NE(warnings[0].message.find("every change waits for 5"), std::string::npos)
      << warnings[0].message;
}

TEST(PlacementRules, EveryCodeHasARowInTheDocs) {
  std::ifstream in(SOURCE_DIR "/docs/placement.md");
  std::stringstream text;
  text << in.rdbuf();
  std::set<std::string_view> seen;
  for (const Rule& rule : placement_rules()) {
    for (std::string_view code : rule.codes) {
      EXPECT_TRUE(seen.insert(code).second) << code << " belongs to two rules";
      EXPECT_NE(text.str().find("| `" + std::string(code) + "` |"), std::string::npos) << code;
    }
  }
}

}  // namespace
}  // namespace clusterctl::fleet
