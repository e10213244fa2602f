// For each placement rule a request that is refused with its code, and its accepted neighbour: the
// same fleet and request without the one thing that is wrong. Through the whole planner, so that a
// rule nobody asks is noticed.
#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "fleet/conditions.h"
#include "fleet/placement/placement.h"
#include "plan/ucp_fixture.h"

namespace clusterctl::plan {
namespace {

using fleet::Presence;

struct Case {
  std::string_view code;
  std::string_view what;
  Json request;                                 // accepted on `fleet` after `arrange`
  std::function<void(UcpFleet&)> arrange;       // may be empty
  std::function<void(UcpFleet&, Json&)> spoil;  // what makes it wrong
};

const Json kWorker = commission({"n1"}, "service-worker");
const Json kManager = commission({"n1"}, "service-master");
const Json kTwoManagers = commission({"n1", "n2"}, "service-master");
const Json kRegistry = commission({"n1"}, "service-worker", {"dtr-controller"});
const Json kReplica = commission({"n1"}, "service-worker", {"dtr-replica"});

void with_registry(UcpFleet& f) {
  shared_storage(f);
  f.registry("r1", "dtr-controller");
  f.registry("r2", "dtr-replica");
}
fleet::Hardware& hardware(fleet::Node& node) {
  if (!node.status.hardware) node.status.hardware.emplace();
  return *node.status.hardware;
}
void global(UcpFleet& f, const std::string& name, Json value) {
  f.fleet.snapshot().globals[name] = std::move(value);
}

const std::vector<Case>& cases() {
  static const std::vector<Case> kCases{
      {"not_accepted",
       "not accepted",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f["n1"].spec.acceptance = fleet::Acceptance::kPending; }},
      {"not_in_service",
       "a spare",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f["n1"].spec.allocation = fleet::Allocation::kSpare; }},
      {"identity_conflict",
       "two machines answer",
       kWorker,
       {},
       [](UcpFleet& f, Json&) {
         set_condition(f["n1"].status, fleet::condition::kIdentityConflict, "r", "", fleet::at(1));
       }},
      {"no_manager",
       "a worker without a cluster",
       commission({"n1"}, "service-worker"),
       {},
       [](UcpFleet& f, Json&) { f.fleet.snapshot().nodes.erase(f["m1"].id); }},
      {"no_reachable_manager",
       "nobody to join through",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f["m1"].status.presence = Presence::kDisappeared; }},
      {"same_name",
       "two of one name",
       commission({"n1xxxxxxxxxx"}, "service-worker"),
       {},
       [](UcpFleet& f, Json&) { f["n1"].name = "m1"; }},
      {"same_addr",
       "two at one address",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f["n1"].spec.addr = f["m1"].spec.addr; }},
      {"same_machine_id",
       "one machine, two records",
       kWorker,
       {},
       [](UcpFleet& f, Json&) {
         hardware(f["n1"]).machine_id = hardware(f["m1"]).machine_id = "abc";
       }},
      {"same_serial",
       "one serial",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { hardware(f["n1"]).serial = hardware(f["m1"]).serial = "FCH1"; }},
      {"shared_serial",
       "one serial, two installations",
       kWorker,
       {},
       [](UcpFleet& f, Json&) {
         hardware(f["n1"]).serial = hardware(f["m1"]).serial = "FCH1";
         hardware(f["n1"]).machine_id = "a";
         hardware(f["m1"]).machine_id = "b";
       }},
      {"vip_required",
       "a second manager",
       kTwoManagers,
       {},
       [](UcpFleet& f, Json&) { f.fleet.snapshot().globals.erase("service_vip"); }},
      {"bad_vip",
       "no address",
       kManager,
       {},
       [](UcpFleet& f, Json&) { global(f, "service_vip", "vip"); }},
      {"vip_taken",
       "the address of a node",
       kManager,
       {},
       [](UcpFleet& f, Json&) { global(f, "service_vip", f["m1"].spec.addr); }},
      {"bad_subnet", "no network", kManager,
       [](UcpFleet& f) { global(f, "control_subnet", "10.0.0.0/24"); },
       [](UcpFleet& f, Json&) { global(f, "control_subnet", "10.0.0.0/99"); }},
      {"vip_outside", "outside the control subnet", kManager,
       [](UcpFleet& f) { global(f, "control_subnet", "10.0.0.0/24"); },
       [](UcpFleet& f, Json&) { global(f, "service_vip", "10.0.1.200"); }},
      {"vip_differs",
       "another address than the managers that are there",
       kManager,
       {},
       [](UcpFleet& f, Json&) { f["n1"].spec.vars["service_vip"] = "10.0.0.201"; }},
      {"vip_not_carried",
       "a manager from before the address",
       kManager,
       {},
       [](UcpFleet& f, Json&) { std::erase(f["m1"].status.applied->services, "ucarp"); }},
      {"ucp_with_dtr",
       "the registry on a controller",
       kRegistry,
       {},
       [](UcpFleet&, Json& r) { r["capabilities"].push_back("ucp-controller"); }},
      {"dtr_twice",
       "controller and replica",
       kRegistry,
       {},
       [](UcpFleet&, Json& r) { r["capabilities"].push_back("dtr-replica"); }},
      {"second_dtr_controller", "a second registry", kReplica, with_registry,
       [](UcpFleet&, Json& r) { r["capabilities"] = {"dtr-controller"}; }},
      {"joins_as_worker",
       "a registry node in a group of managers",
       kRegistry,
       {},
       [](UcpFleet&, Json& r) { r["host_group"] = "service-master"; }},
      {"no_registry", "a replica of nothing", commission({"n1"}, "service-worker", {"dtr-replica"}),
       with_registry,
       [](UcpFleet& f, Json&) {
         for (const char* name : {"r1", "r2"}) f.fleet.snapshot().nodes.erase(f[name].id);
       }},
      {"registry_unhealthy", "no healthy node of the registry", kReplica, with_registry,
       [](UcpFleet& f, Json&) {
         f["r1"].status.presence = Presence::kDisappeared;
         f["r2"].status.services["dtr"].healthy = false;
       }},
      {"registry_not_made",
       "a registry that is somebody else's",
       kRegistry,
       {},
       [](UcpFleet& f, Json&) { global(f, "registry_provider", "external"); }},
      {"registry_address_missing",
       "a registry that nobody can reach",
       kRegistry,
       {},
       [](UcpFleet& f, Json&) { f.fleet.snapshot().globals.erase("registry_address"); }},
      {"bad_registry_address",
       "a link instead of an address",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { global(f, "registry_address", "https://registry.example.com"); }},
      {"unknown_storage", "storage nobody knows", kRegistry, shared_storage,
       [](UcpFleet& f, Json&) { global(f, "dtr_storage", "nsf"); }},
      {"storage_differs", "other storage than the registry's", kReplica, with_registry,
       [](UcpFleet& f, Json&) { f["n1"].spec.vars["dtr_storage"] = "s3"; }},
      {"local_storage_on_blade", "images on a blade", kRegistry,
       [](UcpFleet& f) { hardware(f["n1"]).series = "c-series"; },
       [](UcpFleet& f, Json&) { hardware(f["n1"]).series = "b-series"; }},
      {"storage_not_shared", "two with disks of their own", kReplica, with_registry,
       [](UcpFleet& f, Json&) { f.fleet.snapshot().globals.erase("dtr_storage"); }},
      {"local_storage", "images on the node's own disk", kRegistry, shared_storage,
       [](UcpFleet& f, Json&) { f.fleet.snapshot().globals.erase("dtr_storage"); }},
      {"unknown_bootstrap_node", "a registry node nobody knows", kRegistry,
       [](UcpFleet& f) { global(f, "dtr_bootstrap_node_name", "n1"); },
       [](UcpFleet& f, Json&) { global(f, "dtr_bootstrap_node_name", f["n1"].spec.addr); }},
      {"registry_contradiction", "two registry controllers by two words", kRegistry,
       [](UcpFleet& f) { global(f, "dtr_bootstrap_node_name", "n1"); },
       [](UcpFleet& f, Json&) { global(f, "dtr_bootstrap_node_name", "n2"); }},
      {"dtr_replica_everywhere", "every node a replica", kReplica, with_registry,
       [](UcpFleet& f, Json&) { global(f, "dtr_replica", true); }},
      {"unused_registry_variable", "registry variables without a registry", kWorker,
       [](UcpFleet& f) { global(f, "dtr_bootstrap_node_name", "n2"); },
       [](UcpFleet& f, Json&) { global(f, "dtr_bootstrap_node_name", "n9"); }},
      {"misplaced_variable", "the first manager's name one level too deep", kManager,
       [](UcpFleet& f) { global(f, "env", Json{{"HTTP_PROXY", "x"}}); },
       [](UcpFleet& f, Json&) { global(f, "env", Json{{"ucp_bootstrap_node_name", "n1"}}); }},
      {"unknown_first_manager", "a first manager nobody knows", kManager,
       [](UcpFleet& f) { global(f, "ucp_bootstrap_node_name", "m1"); },
       [](UcpFleet& f, Json&) { global(f, "ucp_bootstrap_node_name", "m9"); }},
      {"first_manager_missing", "a first manager that does not come",
       commission({"n1", "n2"}, "service-master"),
       [](UcpFleet& f) {
         f.fleet.snapshot().nodes.erase(f["m1"].id);
         global(f, "ucp_bootstrap_node_name", "n2");
       },
       [](UcpFleet&, Json& r) { r["nodes"] = {"n1"}; }},
      {"own_host",
       "the controller's own machine",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f.fleet.snapshot().own_host.addresses = {f["n1"].spec.addr}; }},
      {"too_little_memory", "less than its services need", kWorker,
       [](UcpFleet& f) { hardware(f["n1"]).memory_mb = 2560; },
       [](UcpFleet& f, Json&) { hardware(f["n1"]).memory_mb = 2559; }},
      {"bad_port",
       "a port that is none",
       kRegistry,
       {},
       [](UcpFleet& f, Json&) { global(f, "dtr_https_port", "https"); }},
      {"port_conflict",
       "two on one port",
       kRegistry,
       {},
       [](UcpFleet& f, Json&) { global(f, "dtr_http_port", 443); }},
      {"forbidden_together",
       "container network beside the registry",
       commission({"n1"}, "service-worker", {"can-run-user-containers", "dtr-controller"}),
       {},
       [](UcpFleet& f, Json&) { global(f, "contiv_network_version", "1.0"); }},
      {"missing_service", "storage by a service that is nowhere", kRegistry, shared_storage,
       [](UcpFleet& f, Json&) { global(f, "dtr_storage", "volplugin"); }},
      {"unhealthy_service",
       "the registry on an unhealthy UCP",
       kRegistry,
       {},
       [](UcpFleet& f, Json&) { f["m1"].status.services["ucp"].healthy = false; }},
      {"number_as_version", "a version that is a number", kWorker,
       [](UcpFleet& f) { global(f, "docker_version", "20.10"); },
       [](UcpFleet& f, Json&) { global(f, "docker_version", 20.1); }},
      {"unknown_service", "a version of nothing", kWorker,
       [](UcpFleet& f) { f["n1"].spec.versions = {{"docker", "20.10"}}; },
       [](UcpFleet& f, Json&) { f["n1"].spec.versions = {{"dokcer", "20.10"}}; }},
      {"version_missing",
       "no version where none is offered",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f.fleet.snapshot().globals.erase("ucp_version"); }},
      {"version_too_old", "an engine older than UCP wants", kWorker,
       [](UcpFleet& f) { global(f, "docker_version", "19.03.15"); },
       [](UcpFleet& f, Json&) { global(f, "docker_version", "18.09.9"); }},
      {"version_incomplete",
       "no tag of an image",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { global(f, "ucp_version", "3.2"); }},
      {"version_unsupported",
       "another product",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { global(f, "ucp_version", "4.1.0"); }},
      {"not_active",
       "a drained node would never get UCP",
       kWorker,
       {},
       [](UcpFleet&, Json& r) { r["availability"] = "drain"; }},
      {"ucp_address_range",
       "a node among the addresses of pods",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { f["n1"].spec.addr = "192.168.7.7"; }},
      {"storage_locked", "a volume for one container", kRegistry,
       [](UcpFleet& f) {
         global(f, "dtr_storage", "volplugin");
         global(f, "dtr_volume", "images/all");
         global(f, "volplugin_policies", {{"images", {{"unlocked", true}}}});
         f["m1"].status.services["volplugin"].healthy = true;
       },
       [](UcpFleet& f, Json&) { global(f, "volplugin_policies", {{"images", Json::object()}}); }},
      {"unknown_provider",
       "a provider nobody knows",
       kWorker,
       {},
       [](UcpFleet& f, Json&) { global(f, "registry_provider", "extrenal"); }},
      {"even_managers",
       "a second manager",
       kTwoManagers,
       {},
       [](UcpFleet&, Json& r) { r["nodes"] = {"n1"}; }},
      {"many_managers",
       "an eighth manager",
       commission({"n1", "n2", "n3", "n4", "n5", "n6"}, "service-master"),
       {},
       [](UcpFleet&, Json& r) { r["nodes"] = {"n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8"}; }},
      {"even_registry", "a second registry node", kReplica, with_registry,
       [](UcpFleet& f, Json&) { f.fleet.snapshot().nodes.erase(f["r2"].id); }},
  };
  return kCases;
}

class PlacementRules : public testing::TestWithParam<Case> {};

TEST_P(PlacementRules, ARefusedRequestAndItsAcceptedNeighbour) {
  const Case& c = GetParam();
  const catalog::Catalog catalog = ucp_catalog();
  UcpFleet f;
  f.manager("m1");
  for (int i = 1; i <= 8; ++i) f.fleet.add("n" + std::to_string(i));
  if (c.arrange) c.arrange(f);
  Json body = c.request;
  const auto codes = [&](bool& accepted) {
    std::set<std::string> out;
    const auto request = parse_request(body);
    EXPECT_TRUE(request) << request.error().line();
    const auto plan = make_plan(f.fleet.snapshot(), catalog, *request);
    accepted = plan.has_value();
    const auto& list = plan ? plan->warnings : plan.error().problems;
    for (const Problem& p : list) {
      out.insert(p.code);
      if (p.code != c.code) continue;
      EXPECT_FALSE(p.message.empty());
      EXPECT_FALSE(p.hint.empty()) << p.message;
      EXPECT_EQ((p.message + p.hint).find('\n'), std::string::npos);
    }
    return out;
  };
  const bool is_warning = [&] {
    static const std::set<std::string_view> kWarnings{
        "same_machine_id", "shared_serial", "vip_not_carried",
        "joins_as_worker", "local_storage", "even_managers",
        "many_managers",   "even_registry", "unused_registry_variable"};
    return kWarnings.count(c.code) != 0;
  }();
  bool accepted = false;
  const auto before = codes(accepted);
  EXPECT_TRUE(accepted) << "the neighbour of " << c.code << ": " << testing::PrintToString(before);
  EXPECT_EQ(before.count(std::string(c.code)), 0U) << c.code;
  c.spoil(f, body);
  const fleet::Snapshot untouched = f.fleet.snapshot();
  const auto after = codes(accepted);
  EXPECT_EQ(accepted, is_warning) << c.code << ": " << testing::PrintToString(after);
  EXPECT_EQ(after.count(std::string(c.code)), 1U)
      << c.code << ": " << testing::PrintToString(after);
  EXPECT_EQ(untouched.nodes, f.fleet.snapshot().nodes);
}

INSTANTIATE_TEST_SUITE_P(EachCode, PlacementRules, testing::ValuesIn(cases()),
                         [](const auto& info) { return std::string(info.param.code); });

TEST(PlacementRulesTable, EveryCodeOfEveryRuleHasItsCase) {
  std::set<std::string_view> shown;
  for (const Case& c : cases()) EXPECT_TRUE(shown.insert(c.code).second) << c.code;
  for (const fleet::Rule& rule : fleet::placement_rules()) {
    for (std::string_view code : rule.codes)
      EXPECT_EQ(shown.count(code), 1U) << code << " (" << rule.name << ")";
  }
}

}  // namespace
}  // namespace clusterctl::plan
