#include "plan/drift/added_services.h"

#include <gtest/gtest.h>

#include "plan/drift/drift.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

// The cluster has neither etcd nor a virtual address, as after an adoption.
class AddedServicesTest : public PlanTest {
 protected:
  AddedServicesTest() {
    catalog_ = *catalog::Catalog::parse_text(R"(
host_groups:
  service-master: {manager: true, capabilities: [ucp-controller]}
  service-worker: {manager: false, capabilities: [service-worker, can-run-user-containers]}
defaults: {etcd_provider: clusterctl}
services:
  base: {on: all}
  docker: {on: all, needs: [base], disrupts: node}
  etcd: {on: {role: manager}, when: {etcd_provider: clusterctl}, quorum: members, disrupts: service}
  ucarp: {on: {role: manager}, when: service_vip, disrupts: nothing}
  swarm: {on: all, needs: [docker], quorum: members, schedules: true, disrupts: service}
)",
                                             "catalog with etcd_provider");
    globals() = {{"etcd_provider", "none"}, {"vip_provider", "external"}};
    three_managers_one_worker();
    for (fleet::Node& node : fleet_.all()) {
      fleet::Applied& applied = *node.status.applied;
      applied.services = {"base", "docker", "swarm"};
      applied.vars = variable_digests(fleet_.snapshot(), catalog_, node, applied.host_group);
      applied.vars_fingerprint =
          vars_fingerprint(fleet_.snapshot(), catalog_, node, applied.host_group);
      applied.catalog = {{"base", entry_digest(*catalog_.service("base"))}};
      node.status.services.erase("etcd");
      node.status.services.erase("ucarp");
    }
  }
  Json& globals() { return fleet_.snapshot().globals; }
  Names to_found(const Stage& stage) {
    return services_to_found(fleet_.snapshot(), catalog_, stage);
  }
  const Json update_{{"kind", "update"}};
};

TEST_F(AddedServicesTest, TheFirstManagerFoundsEtcdAndNobodyIsDrained) {
  globals()["etcd_provider"] = "clusterctl";
  const Plan p = accepted(update_);
  EXPECT_FALSE(stage(p, "drain")) << stages(p);
  ASSERT_TRUE(stage(p, "site"));
  EXPECT_EQ(to_found(*stage(p, "site")), Names{"etcd"});
  EXPECT_EQ(to_found(*stage(p, "check")), Names{});
  fleet_["m3"].status.applied->services.emplace_back("etcd");
  EXPECT_EQ(to_found(*stage(p, "site")), Names{}) << "the others join it";
}

TEST_F(AddedServicesTest, AnAddressIsAddedWithoutADrain) {
  globals()["service_vip"] = "10.0.0.200";
  const Plan p = accepted(update_);
  EXPECT_FALSE(stage(p, "drain")) << stages(p);
  EXPECT_EQ(to_found(*stage(p, "site")), Names{});
}

TEST_F(AddedServicesTest, ASettingOfTheEngineBesideItStillDrains) {
  globals()["etcd_provider"] = "clusterctl";
  globals()["docker_log_max_size"] = "9m";
  EXPECT_TRUE(stage(accepted(update_), "drain"));
}

}  // namespace
}  // namespace clusterctl::plan
