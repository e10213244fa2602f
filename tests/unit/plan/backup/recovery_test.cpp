// These tests plan and judge the recovery from a survivor.
#include "plan/backup/recovery.h"

#include "base/strings.h"
#include "plan/plan_fixture.h"

namespace clusterctl::plan {
namespace {

class RecoveryTest : public PlanTest {
 protected:
  // Makes so many managers, of which `living` report data and no leader.
  void lose_all_but(int managers, const Names& living) {
    for (int i = 1; i <= managers; ++i) fleet_.manager("m" + std::to_string(i));
    fleet_.worker("w1");
    fleet_.report();
    Assessment assessment;
    assessment.has_data = true;
    assessment.state = "running";
    for (int i = 1; i <= managers; ++i)
      assessment.voters[std::to_string(i)] = fleet_.node("m" + std::to_string(i)).spec.addr;
    for (const std::string& name : living) of(name, "swarm") = of(name, "etcd") = assessment;
  }
  Assessment& of(const std::string& node, const std::string& service) {
    return seen_[fleet_.node(node).id][service];
  }
  Result<Plan> recover(Json body) {
    body.update({{"kind", "recover"}, {"dry_run", true}});
    const auto settled = settle_recovery({fleet_.snapshot(), catalog_, request(body)}, seen_);
    if (!settled) return fail(settled.error());
    auto out = make_plan(fleet_.snapshot(), catalog_, *settled);
    if (out) describe_recovery({fleet_.snapshot(), catalog_, *settled}, seen_, *out);
    return out;
  }
  std::string refusal(const std::string& from) {
    const auto p = recover({{"from", from}});
    return p ? "" : p.error().reason;
  }
  static bool warns(const Result<Plan>& p, const std::string& code) {
    return std::ranges::count(p.value().warnings, code, &Problem::code) > 0;
  }

  Assessments seen_;
};

TEST_F(RecoveryTest, SavesFirstAndNeverConnectsToTheDead) {
  lose_all_but(3, {"m3"});
  const auto p = recover(Json::object());
  ASSERT_TRUE(p) << dump(p);
  Names order;
  for (const Stage& s : p->stages) {
    order.push_back(s.name);
    EXPECT_EQ(names(s.nodes), Names{"m3"});
    EXPECT_EQ(names(s.peers), s.name == "recover" ? Names{"w1"} : Names{});
  }
  EXPECT_EQ(order, (Names{"assess", "save", "recover", "verify"}));
  EXPECT_EQ(stage(*p, "save")->vars.own.at("clusterctl_backup_cold"), true);
  EXPECT_EQ(names(stage(*p, "recover")->about), (Names{"m1", "m2"}));
  EXPECT_TRUE(warns(p, "wipe_first"));
  EXPECT_EQ(stage(recover({{"skip_backup", true}}).value(), "save"), nullptr);
  EXPECT_EQ(refused({{"kind", "recover"}, {"from", "m3"}}), Codes{"needs_powered_off"});
}

TEST_F(RecoveryTest, ChoosesTheNewestOfTwoSurvivorsAndLetsTheOtherRejoin) {
  lose_all_but(5, {"m2", "m4"});
  of("m2", "swarm").index = 90;
  of("m4", "swarm").term = 1;  // The term counts before the index.
  const auto p = recover(Json::object());
  ASSERT_TRUE(p) << dump(p);
  EXPECT_EQ(names(stage(*p, "recover")->nodes), Names{"m4"});
  EXPECT_EQ(names(stage(*p, "rejoin")->nodes), Names{"m2"});
  EXPECT_EQ(stage(*p, "rejoin")->vars.only_services, (Names{"etcd", "swarm"}));
  EXPECT_FALSE(warns(p, "older_data"));
  EXPECT_TRUE(warns(recover({{"from", "m2"}}), "older_data"));
}

TEST_F(RecoveryTest, RebuildsOnlyTheServiceThatCannotBeStarted) {
  lose_all_but(3, {"m2", "m3"});
  of("m2", "swarm").leader = of("m3", "swarm").leader = true;
  EXPECT_EQ(refusal("m3"), "majority_alive");
  EXPECT_TRUE(recover({{"from", "m3"}, {"force", true}}));
  of("m2", "etcd").has_data = false;
  EXPECT_TRUE(contains(recover({{"from", "m3"}}).value().notes, "The job rebuilds etcd."));
  EXPECT_EQ(refusal("m2"), "bad_survivor");
  of("m3", "swarm").leader = false;
  EXPECT_EQ(refusal("m3"), "bad_survivor") << "it would split the swarm";
}

TEST_F(RecoveryTest, RebuildsTheOnlyManagerOnceItsCertificateHasExpired) {
  lose_all_but(1, {"m1"});
  of("m1", "etcd").leader = true;
  EXPECT_EQ(refusal("m1"), "majority_alive");
  of("m1", "swarm").state = "expired";
  EXPECT_EQ(refusal("m1"), "");
}

TEST_F(RecoveryTest, RefusesWhatIsNoLostMajority) {
  lose_all_but(3, {"m3"});
  EXPECT_EQ(refusal("m1"), "no_survivor");
  EXPECT_EQ(refusal("w1"), "no_survivor");
  of("m3", "etcd").running = {fleet_.node("m1").spec.addr};
  EXPECT_EQ(refusal("m3"), "still_running");
  of("m3", "swarm").leader = of("m3", "etcd").leader = true;
  EXPECT_EQ(refusal("m3"), "majority_answers");
}

TEST_F(RecoveryTest, FinishesWhatWasForcedBefore) {
  lose_all_but(3, {"m3"});
  for (const char* service : {"swarm", "etcd"}) {
    of("m3", service).leader = true;
    of("m3", service).voters = {{"3", fleet_.node("m3").spec.addr}};
  }
  EXPECT_EQ(refusal("m3"), "");
}

TEST_F(RecoveryTest, CountsManagersThatWereNeverAdopted) {
  lose_all_but(1, {"m1"});
  seen_[fleet_.node("m1").id].erase("etcd");
  of("m1", "swarm").voters.insert({{"a", "192.0.2.1"}, {"b", "192.0.2.2"}});
  EXPECT_TRUE(warns(recover(Json::object()), "unknown_members"));
  of("m1", "swarm").running = {"192.0.2.1"};
  EXPECT_EQ(refusal("m1"), "majority_alive");
}

TEST_F(RecoveryTest, NamesAMissingUnlockKeyAndADrainedFleet) {
  lose_all_but(3, {"m3"});
  for (const char* name : {"m3", "w1"})
    fleet_.node(name).status.applied->availability = fleet::Availability::kDrain;
  EXPECT_TRUE(warns(recover(Json::object()), "gets_no_work"));
  of("m3", "swarm").problem = "swarm_unlock_key is not set";
  EXPECT_EQ(refusal("m3"), "bad_survivor");
}

}  // namespace
}  // namespace clusterctl::plan
