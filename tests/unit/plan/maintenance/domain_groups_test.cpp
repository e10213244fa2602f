// Rolling work on random fleets takes one failure domain at a time, and is unchanged without any.
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <map>
#include <set>

#include "plan/draw.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

using IdBatches = std::vector<std::set<std::string>>;

struct RollingSite {
  fleet::FleetBuilder fleet;
  std::vector<std::string> drained, working;  // ids, in the order of the request
  int room = 1;
  Json body;
};

RollingSite random_rolling_site() {
  RollingSite site;
  site.fleet.snapshot().globals = {{"service_vip", "10.0.0.200"}};
  for (const char* name : {"m1", "m2", "m3"}) site.fleet.manager(name);
  const auto kind =
      one_of<std::string>({"update", "service-upgrade", "patch", "reboot", "maintenance-enter"});
  site.body = {{"kind", kind}, {"nodes", Json::array()}};
  if (kind == "service-upgrade") site.body.update({{"services", {"docker"}}, {"version", "24.0"}});
  if (kind == "maintenance-enter") site.body["force"] = true;
  for (int i = 2 + up_to(14); i > 0; --i) {
    fleet::Node& node = site.fleet.worker("w" + std::to_string(i));
    const bool drained = once_in(8);
    if (drained)
      node.spec.availability = node.status.applied->availability = fleet::Availability::kDrain;
    (drained ? site.drained : site.working).push_back(node.id);
    site.body["nodes"].push_back(node.name);
  }
  site.fleet.report();
  site.room = 1 + up_to(5);
  site.body["max_unavailable"] = site.room + std::ssize(site.drained);
  return site;
}

IdBatches planned_batches(RollingSite& site, const catalog::Catalog& catalog) {
  const auto request = parse_request(site.body);
  if (!request) RC_FAIL(request.error().line());
  const auto plan = make_plan(site.fleet.snapshot(), catalog, *request);
  if (!plan) RC_FAIL(plan.error().line());
  std::map<int, std::vector<std::string>> by_number;
  for (const Stage& stage : plan->stages) {
    if (stage.batch > 0 && !counts_members(stage)) by_number.emplace(stage.batch, stage.nodes);
  }
  IdBatches out;
  for (const auto& [number, ids] : by_number) out.emplace_back(ids.begin(), ids.end());
  return out;
}

void append_full_batches(const std::vector<std::string>& ids, int size, IdBatches& out) {
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i % static_cast<size_t>(size) == 0) out.emplace_back();
    out.back().insert(ids[i]);
  }
}

TEST(DomainBatches, WithoutKnownDomainsEachBatchIsFullAndInTheGivenOrder) {
  const catalog::Catalog catalog = test_catalog();
  EXPECT_TRUE(rc::check([&] {
    RollingSite site = random_rolling_site();
    for (fleet::Node& node : site.fleet.all()) {
      // A serial with the name in it is that of a rack server, which is alone in its chassis.
      node.status.hardware.emplace().chassis =
          one_of<std::string>({"", "Not Specified", "0123456789", "FCH-" + node.name});
    }
    IdBatches wanted;
    append_full_batches(site.drained, site.body["max_unavailable"].get<int>(), wanted);
    append_full_batches(site.working, site.room, wanted);
    RC_ASSERT(planned_batches(site, catalog) == wanted);
  }));
}

// Returns the domain of each node by id. The managers make sure that each chassis is shared.
std::map<std::string, int> spread_over_domains(RollingSite& site) {
  std::map<std::string, int> out;
  for (fleet::Node& node : site.fleet.all()) {
    const bool manager = node.name[0] == 'm';
    const int domain = out[node.id] = manager ? node.name[1] - '0' : up_to(3);
    if (domain == 0) continue;
    const std::string name = (coin() ? "FOX" : "fox") + std::to_string(domain);
    const int source = up_to(2);
    node.status.hardware.emplace().chassis = source == 0 ? name : "FOX9";
    if (source == 1) node.status.machine.emplace().chassis = name;
    if (source == 2) node.spec.labels["failure_domain"] = name;
  }
  return out;
}

TEST(DomainBatches, ABatchTakesOneDomainDownAndNoMoreBatchesThanThatNeeds) {
  const catalog::Catalog catalog = test_catalog();
  EXPECT_TRUE(rc::check([&] {
    RollingSite site = random_rolling_site();
    const auto domains = spread_over_domains(site);
    std::multiset<std::string> done;
    std::map<int, int> short_batches;
    for (const auto& batch : planned_batches(site, catalog)) {
      done.insert(batch.begin(), batch.end());
      std::set<int> down;
      for (const std::string& id : batch) {
        if (std::ranges::count(site.working, id) > 0) down.insert(domains.at(id));
      }
      if (down.empty()) continue;
      RC_ASSERT(down.size() == 1U);
      RC_ASSERT(std::ssize(batch) <= site.room);
      if (std::ssize(batch) < site.room) ++short_batches[*down.begin()];
      RC_ASSERT(short_batches[*down.begin()] <= 1);
    }
    std::multiset<std::string> all(site.working.begin(), site.working.end());
    all.insert(site.drained.begin(), site.drained.end());
    RC_ASSERT(done == all);
  }));
}

}  // namespace
}  // namespace clusterctl::plan
