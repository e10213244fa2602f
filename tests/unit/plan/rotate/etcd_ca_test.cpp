// These tests cover the plan that rotates the authority of etcd.
#include <gtest/gtest.h>

#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class EtcdAuthority : public PlanTest {
 protected:
  static Json rotation(const Json& more = Json::object()) {
    Json out{{"kind", "rotate-etcd-ca"}};
    out.update(more);
    return out;
  }
  std::string steps(const Plan& p) {
    std::string out;
    for (const Stage& s : p.stages)
      out += s.name + (s.nodes.size() == 1 ? ":" + names(s.nodes)[0] : "") + " ";
    return out;
  }
};

TEST_F(EtcdAuthority, ObservesBeforeEachRestart) {
  three_managers_one_worker();
  const Plan p = accepted(rotation());
  EXPECT_EQ(steps(p),
            "ca-create observe ca-trust:m1 observe ca-trust:m2 observe ca-trust:m3 "
            "ca-issue:m1 ca-issue:m2 ca-issue:m3 "
            "observe ca-drop:m1 observe ca-drop:m2 observe ca-drop:m3 ca-finish ");
  EXPECT_EQ(names(p.targets), (Names{"m1", "m2", "m3"}));
  EXPECT_EQ(stage(p, "ca-drop")->vars.own["clusterctl_authority_step"], "drop");
  EXPECT_EQ(p.quorum.size(), 1U) << "the swarm is not concerned";
  ASSERT_EQ(p.warnings.size(), 1U);
  EXPECT_EQ(p.warnings[0].code, "client_certificates");
}

TEST_F(EtcdAuthority, KeepingTheOldOneSavesTheSecondRestart) {
  three_managers_one_worker();
  const Plan p = accepted(rotation({{"vars", {{"etcd_keep_old_ca", true}}}}));
  EXPECT_FALSE(stage(p, "ca-drop"));
  ASSERT_EQ(p.warnings.size(), 1U);
  EXPECT_EQ(p.warnings[0].code, "old_authority_kept");
}

TEST_F(EtcdAuthority, TwoMembersMeanAnOutage) {
  for (const char* name : {"m1", "m2"}) fleet_.manager(name);
  fleet_.report();
  EXPECT_EQ(refused(rotation()), Codes{"quorum"});
  const Plan p = accepted(rotation({{"allow_outage", true}}));
  ASSERT_EQ(p.notes.size(), 1U);
  EXPECT_NE(p.notes[0].find("etcd stops"), std::string::npos);
}

TEST_F(EtcdAuthority, AMajorityIsNotEnough) {
  for (const char* name : {"m1", "m2", "m3", "m4", "m5"}) fleet_.manager(name);
  fleet_.report();
  const Plan p = accepted(rotation());
  fleet_.report({"m5"}, 200);
  EXPECT_EQ(refused(rotation({{"force", true}})), Codes{"unreachable"});
  const Status again = recheck_quorum(fleet_.snapshot(), catalog_, request(rotation()), p);
  ASSERT_FALSE(again);
  EXPECT_NE(again.error().message.find("m5 does not answer"), std::string::npos);
}

TEST_F(EtcdAuthority, NeedsMembersAndTakesNoNames) {
  const auto without = plan(rotation());
  ASSERT_FALSE(without);
  EXPECT_EQ(without.error().reason, "no_nodes");
  three_managers_one_worker();
  const auto named = plan(rotation({{"nodes", {"m1"}}}));
  ASSERT_FALSE(named);
  EXPECT_EQ(named.error().reason, "not_for_kind");
}

}  // namespace
}  // namespace clusterctl::plan
