// These tests cover the rules for power that need a controller that is cut off or replaced.
// tests/api/test_power.py has the others.
#include "plan/power/power.h"

#include "fleet/conditions.h"
#include "fleet/identity/found.h"
#include "plan/backup/recovery.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class PowerTest : public PlanTest {
 protected:
  PowerTest() {
    three_managers_one_worker();
    fleet::Machines machines;
    for (Node& node : fleet_.all()) {
      node.status.identity.emplace().serial = "FCH-" + node.name;
      machines.emplace_back().serial = "fch-" + node.name;
      machines.back().found.bmc = "dom1";
    }
    auto bmcs = std::make_shared<fleet::Bmcs>();
    bmcs->machines["dom1"] = std::make_shared<fleet::Machines>(std::move(machines));
    fleet_.snapshot().bmcs = std::move(bmcs);
  }
  static Json on(const char* kind, const char* node, bool cut = false) {
    return {{"kind", kind}, {"nodes", Json::array({node})}, {"force", true}, {"cut_power", cut}};
  }
};

TEST_F(PowerTest, AnIsolatedControllerCutsNothingButMaySwitchOn) {
  accepted(on("power-cycle", "w1"));
  fleet_.snapshot().isolated_since = fleet::at(200);
  EXPECT_EQ(refused(on("power-cycle", "w1")), Codes{"isolated"});
  EXPECT_EQ(refused(on("decommission", "w1", true)), Codes{"isolated"});
  accepted(on("power-on", "w1"));
}

TEST_F(PowerTest, AControllerThatAnotherHasReplacedCutsNothing) {
  fleet::set_condition(fleet_["m2"].status, fleet::condition::kSuperseded, "a newer term", "", {});
  EXPECT_EQ(refused(on("power-cycle", "w1")), Codes{"other_controller"});
}

TEST_F(PowerTest, ASerialThatTwoNodesShareMatchesNothing) {
  fleet_.add("n1").status.identity.emplace().serial = "FCH-w1";
  EXPECT_EQ(refused(on("power-on", "w1")), Codes{"wrong_machine"});
  fleet_["n1"].spec.acceptance = fleet::Acceptance::kPending;
  accepted(on("power-on", "w1"));
  EXPECT_EQ(refused(on("power-on", "n1")), Codes{"no_bmc"});
}

TEST_F(PowerTest, TheMachineOfAFormerLeaderMayBeCut) {
  fleet_["w1"].spec.labels[fleet::kControllerHostLabel] = "true";
  fleet_["w1"].status.hardware.emplace().machine_id = "a1";
  fleet_.snapshot().own_host.machine_id = "a1";
  EXPECT_EQ(refused(on("power-cycle", "w1")), Codes{"own_host"});
  fleet_.snapshot().own_host.machine_id = "b2";
  accepted(on("power-cycle", "w1"));
}

TEST_F(PowerTest, AStandbyIsCutOnlyIfItsGroupKeepsTheMajority) {
  fleet_["m2"].status.hardware.emplace().machine_id = "b2";
  fleet::Standbys standbys{{{{fleet_["w1"].spec.addr}, ""}, {{"192.0.2.250"}, "b2"}}, 1};
  fleet_.snapshot().own_host.standbys = [&] { return standbys; };
  accepted(on("power-cycle", "w1"));
  Json both = on("power-cycle", "w1");
  both["nodes"].push_back("m2");
  EXPECT_EQ(refused(both), Codes{"standby_needed"});
  standbys = {{standbys.hosts[0]}, 0};
  EXPECT_EQ(refused(on("power-cycle", "w1")), Codes{"standby_needed"});
  EXPECT_EQ(refused(on("decommission", "w1", true)), Codes{"standby_needed"});
  accepted(on("power-on", "w1"));
  accepted(on("power-cycle", "m2"));
}

TEST_F(PowerTest, ARecoveryCutsManagersThatHangAlthoughTheControllerSeemsIsolated) {
  fleet_.snapshot().isolated_since = fleet::at(200);
  Assessment assessment;
  assessment.has_data = true;
  assessment.state = "running";
  assessment.running = {fleet_["m1"].spec.addr};
  const Assessments seen{{fleet_["m3"].id, {{"swarm", assessment}, {"etcd", assessment}}}};
  const Request asked = request({{"kind", "recover"}, {"from", "m3"}, {"cut_power", true}});
  const auto settled = settle_recovery({fleet_.snapshot(), catalog_, asked}, seen);
  ASSERT_TRUE(settled) << settled.error().line();
  const auto made = make_plan(fleet_.snapshot(), catalog_, *settled);
  ASSERT_TRUE(made) << dump(made);
  EXPECT_EQ(made->stages[1].name, "cut-power");
  EXPECT_EQ(names(made->stages[1].nodes), (Names{"m1", "m2"}));
}

}  // namespace
}  // namespace clusterctl::plan
