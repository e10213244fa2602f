// These tests cover the plans of rolling work that may last for days.
#include "plan/rules/long_jobs.h"

#include <gmock/gmock.h>

#include "fleet/identity/found.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class LongJobsTest : public PlanTest {
 protected:
  void cluster_with(int workers) {
    for (const char* name : {"m1", "m2", "m3"}) fleet_.manager(name);
    for (int i = 1; i <= workers; ++i) fleet_.worker("w" + std::to_string(i));
    fleet_.report();
  }
  void lose(const std::string& name) {
    fleet_[name].status.presence = fleet::Presence::kDisappeared;
  }
  static Json of_all(const char* kind) { return {{"kind", kind}, {"all", true}}; }
  static Names warned_of(const Plan& plan, const std::string& code) {
    Names out;
    for (const Problem& warning : plan.warnings) {
      if (warning.code == code) out.push_back(warning.node);
    }
    return out;
  }
};

TEST_F(LongJobsTest, ADeadWorkerIsLeftOutAndNamedUnlessTheRequestNamesIt) {
  cluster_with(3);
  lose("w2");
  Json without_reboot = of_all("patch");
  without_reboot["no_reboot"] = true;
  for (const Json& body : {of_all("patch"), without_reboot, of_all("reboot")}) {
    const Plan made = accepted(body);
    EXPECT_EQ(names(made.targets), (Names{"m1", "m2", "m3", "w1", "w3"})) << body;
    EXPECT_EQ(warned_of(made, kLeftOut), Names{"w2"}) << body;
  }
  Json named{{"kind", "reboot"}, {"nodes", Names{"w1", "w2"}}};
  EXPECT_THAT(refused(named), testing::Contains("unreachable"));
  named["skip_dead"] = true;
  EXPECT_EQ(names(accepted(named).targets), Names{"w1"});
}

TEST_F(LongJobsTest, ManyDeadWorkersStillUseUpTheBudget) {
  cluster_with(4);
  lose("w1");
  lose("w2");
  EXPECT_THAT(refused(of_all("reboot")), testing::Contains("budget"));
}

TEST_F(LongJobsTest, ADeadManagerStillCountsForTheQuorum) {
  cluster_with(2);
  lose("m3");
  EXPECT_THAT(refused(of_all("reboot")), testing::Contains("quorum"));
}

TEST_F(LongJobsTest, AThousandWorkersGetAnEstimateAndTheOptionThatShortensIt) {
  cluster_with(1000);
  const Plan slow = accepted(of_all("patch"));
  EXPECT_THAT(slow.notes,
              testing::Contains("At usual speeds this takes about 4 days if every node needs all "
                                "stages. --max-unavailable 100 would make it about 76 minutes."));
  Json wider = of_all("patch");
  wider["max_unavailable"] = 100;
  EXPECT_EQ(std::chrono::round<std::chrono::minutes>(accepted(wider).estimate.value()).count(), 76);
}

TEST_F(LongJobsTest, OneBatchGetsNoEstimate) {
  cluster_with(2);
  EXPECT_FALSE(accepted({{"kind", "reboot"}, {"nodes", Names{"w1"}}}).estimate);
}

TEST_F(LongJobsTest, ManagersThatTakeTurnsAreNotTheLastHoldersOfTheAddress) {
  cluster_with(2);
  for (const Json& body : {of_all("reboot"), Json{{"kind", "update"}, {"drain", "always"}}})
    EXPECT_EQ(warned_of(accepted(body), "last_holder"), Names{}) << body;
}

TEST_F(LongJobsTest, TheControllersMachineIsRebootedLastAndThePlanSaysSo) {
  cluster_with(2);
  fleet_["m1"].spec.labels[fleet::kControllerHostLabel] = "true";
  for (const char* kind : {"reboot", "patch"}) {
    const Plan made = accepted(of_all(kind));
    Names order;
    for (const Stage& s : made.stages) {
      if (s.name == "reboot") order.push_back(names(s.nodes)[0]);
    }
    EXPECT_EQ(order, (Names{"m2", "m3", "w1", "w2", "m1"})) << kind;
    EXPECT_EQ(warned_of(made, "own_machine"), Names{"m1"}) << kind;
  }
}

TEST_F(LongJobsTest, AReplacementDoesNotInheritTheLabelOfTheControllersMachine) {
  cluster_with(1);
  fleet_["m1"].spec.labels = {{fleet::kControllerHostLabel, "true"}, {"rack", "a"}};
  fleet_.add("new");
  const Plan made = accepted({{"kind", "replace"}, {"nodes", Names{"m1"}}, {"with", "new"}});
  EXPECT_EQ(made.work.changes.at(fleet_["new"].id).labels,
            (std::map<std::string, std::string>{{"rack", "a"}}));
}

}  // namespace
}  // namespace clusterctl::plan
