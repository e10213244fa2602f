// These tests show which nodes a rotation takes, and when it begins, goes on or is refused.
#include "fleet/conditions.h"
#include "plan/drift/drift.h"
#include "plan/drift/key_rotations.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class RotateKeys : public PlanTest {
 protected:
  RotateKeys() { three_managers_one_worker(); }
  void owes(const std::string& name, std::string_view condition) {
    fleet::set_condition(fleet_[name].status, condition, "a reason", "", {});
  }
  static Names steps(const Plan& p) {
    Names out;
    for (const Stage& s : p.stages) out.push_back(s.name);
    return out;
  }
  static bool starts(const Plan& p) { return p.stages.at(0).vars.own.at(kStartsRotation); }
  std::string refusal(const Json& body) {
    const auto p = plan(body);
    return p ? "accepted" : p.error().reason;
  }
};

TEST_F(RotateKeys, TheSshKeyGoesToEveryAcceptedNode) {
  fleet_.add("spare").spec.allocation = fleet::Allocation::kSpare;
  fleet_.add("waits").spec.acceptance = fleet::Acceptance::kPending;
  fleet_.add("foreign").spec.acceptance = fleet::Acceptance::kRejected;
  const Plan p = accepted({{"kind", "rotate-ssh-key"}});
  EXPECT_EQ(names(p.targets), (Names{"m1", "m2", "m3", "spare", "w1"}));
  EXPECT_TRUE(starts(p));
  ASSERT_EQ(p.warnings.size(), 1U);
  EXPECT_NE(p.warnings[0].message.find("leaves out waits ("), std::string::npos);
}

TEST_F(RotateKeys, TheSameRequestFinishesAnUnfinishedRotation) {
  owes("w1", fleet::condition::kOldSshKey);
  const Plan p = accepted({{"kind", "rotate-ssh-key"}});
  EXPECT_EQ(names(p.targets), Names{"w1"});
  EXPECT_FALSE(starts(p));
  EXPECT_TRUE(starts(accepted({{"kind", "rotate-ssh-key"}, {"always", true}})));
  // The resume of a job with `always` must not make yet another key.
  EXPECT_FALSE(starts(accepted({{"kind", "rotate-ssh-key"}, {"always", true}, {"nodes", {"w1"}}})));
}

TEST_F(RotateKeys, ANewRotationCoversAllNodes) {
  EXPECT_EQ(refusal({{"kind", "rotate-ssh-key"}, {"nodes", {"w1"}}}), "not_rotated");
  EXPECT_EQ(refusal({{"kind", "rotate-unlock-key"}, {"nodes", {"w1"}}}), "not_rotated");
  EXPECT_EQ(refusal({{"kind", "rotate-swarm-ca"}, {"selector", "a=b"}}), "not_for_kind");
}

TEST_F(RotateKeys, ThePlanOfTheCaNamesTheNodesThatAreDown) {
  fleet_["w1"].status.presence = fleet::Presence::kDisappeared;
  const Plan p = accepted({{"kind", "rotate-swarm-ca"}});
  EXPECT_EQ(steps(p), (Names{"read-ca", "renew-ca", "confirm-ca"}));
  ASSERT_EQ(p.warnings.size(), 1U);
  EXPECT_NE(p.warnings[0].message.find("while w1 does not answer"), std::string::npos);
  owes("w1", fleet::condition::kOldSwarmCa);
  EXPECT_EQ(steps(accepted({{"kind", "rotate-swarm-ca"}})), (Names{"renew-ca", "confirm-ca"}));
}

TEST_F(RotateKeys, TheCaOfUcpIsLeftAlone) {
  fleet_.snapshot().globals["scheduler_provider"] = "ucp-swarm";
  EXPECT_EQ(refusal({{"kind", "rotate-swarm-ca"}}), "not_rotated");
}

TEST_F(RotateKeys, NothingOfTheSwarmBeginsWithoutItsMajority) {
  fleet_.report({"m2", "m3"}, 200);
  for (const char* kind : {"rotate-join-tokens", "rotate-swarm-ca", "rotate-unlock-key"})
    EXPECT_FALSE(plan({{"kind", kind}})) << kind;
  EXPECT_TRUE(plan({{"kind", "rotate-ssh-key"}}));
}

TEST_F(RotateKeys, AnotherUnlockKeyIsNoDrift) {
  fleet::Node& node = fleet_["m1"];
  fleet::Applied& applied = *node.status.applied;
  applied.vars_fingerprint = "known";
  applied.catalog["base"] = entry_digest(*catalog_.service("base"));
  applied.vars = variable_digests(fleet_.snapshot(), catalog_, node, applied.host_group);
  const auto before = drift_of(fleet_.snapshot(), catalog_, node);
  fleet_.snapshot().globals["swarm_unlock_key"] = "SWMKEY-1-x";
  EXPECT_EQ(drift_of(fleet_.snapshot(), catalog_, node), before);
}

}  // namespace
}  // namespace clusterctl::plan
