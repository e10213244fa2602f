// Machines that cannot be told apart: both are marked, and neither is worked on.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "fleet/input_checks.h"
#include "fleet/recognize_fixture.h"

namespace clusterctl::fleet {
namespace {

TEST_F(Recognize, OneIdentityAtTwoLivingAddressesIsAConflictUntilOneIsGone) {
  see("web", "10.0.1.1", "SA1");
  const auto twin = see("web", "10.0.1.2", "SA1");
  EXPECT_EQ(twin.finding, Finding::kConflict);
  EXPECT_EQ(fleet_.snapshot().nodes.size(), 1u);
  for (const char* addr : {"10.0.1.1", "10.0.1.2"})
    EXPECT_NE(reason("web", "IdentityConflict").find(addr), std::string::npos) << addr;
  EXPECT_TRUE(blocked("web"));
  EXPECT_TRUE(blocked("web", /*leaves=*/true));

  lose("web", "10.0.1.2", "SA1");
  EXPECT_FALSE(has("web", "IdentityConflict"));
  EXPECT_EQ(fleet_.node("web").status.presence, Presence::kDiscovered) << "it was the other one";
}

TEST_F(Recognize, LookingEndsTheConflictWithAStrangerAtItsAddress) {
  Node& w1 = fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  const std::string addr = w1.spec.addr;
  const auto evil = [&] {
    ASSERT_EQ(see("evil", addr, "EVIL").finding, Finding::kConflict);
    ASSERT_TRUE(has("w1", "IdentityConflict"));
  };
  evil();
  EXPECT_NE(conflict_hint(w1).find("node check w1"), std::string::npos);
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "its own machine was seen there";

  evil();
  facts("w1", {"SA1", kUuid, kHostKey2, {kMac}});
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "installed anew it is its own machine, too";

  evil();
  const auto patched = patch_node(fleet_.snapshot(), w1, {{"spec", {{"addr", addr}}}}, at(40));
  ASSERT_TRUE(patched) << patched.error().line();
  settle();
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "the operator said so";

  evil();
  patch("w1", {{"addr", addr}, {"labels", {{"a", "b"}}}});
  EXPECT_TRUE(has("w1", "IdentityConflict")) << "what was read before says nothing";
  see("w1", addr, "");
  EXPECT_TRUE(has("w1", "IdentityConflict")) << "silence is no evidence";

  EXPECT_EQ(lose("evil", addr, "EVIL").finding, Finding::kKnown);
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "the other machine is gone";
  EXPECT_NE(w1.status.presence, Presence::kDisappeared);

  evil();
  facts("w1", {"EVIL", kOtherUuid, kHostKey1, {kOtherMac}});
  EXPECT_TRUE(has("w1", "IdentityConflict")) << "it is the other one that is there";
  ASSERT_TRUE(confirm_hardware(fleet_.snapshot(), w1.id, at(40), changed_));
  settle();
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "and that is right";
}

TEST_F(Recognize, LookingDoesNotEndAConflictWithAnotherAddress) {
  Node& w1 = fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  see("w1", "10.0.9.9", "SA1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  EXPECT_TRUE(has("w1", "IdentityConflict")) << "both are there";
  EXPECT_NE(conflict_hint(w1).find("node move w1 10.0.9.9"), std::string::npos);
  patch("w1", {{"addr", w1.spec.addr}});
  EXPECT_FALSE(has("w1", "IdentityConflict")) << "its own address was the right one";
}

TEST_F(Recognize, AStrangerThatGoesTakesNobodyAlong) {
  struct Row {
    const char *name, *addr, *serial;
    bool gone;
  };
  const std::vector<Row> rows{
      {"stranger", "10.0.1.1", "SX9", false},  // the address
      {"web", "10.0.7.7", "SX9", false},       // the name
      {"web", "", "SX9", false},
      {"web", "10.0.1.1", "SX9", true},  // both: the node on other hardware
      {"web", "10.0.1.1", "", true},     // nothing else is said
      {"other", "10.0.1.1", "SA1", true},
  };
  for (const Row& row : rows) {
    fleet_ = FleetBuilder();
    see("web", "10.0.1.1", "SA1");
    lose(row.name, row.addr, row.serial);
    EXPECT_EQ(fleet_.node("web").status.presence == Presence::kDisappeared, row.gone)
        << row.name << " " << row.addr << " " << row.serial;
  }
}

TEST_F(Recognize, AConflictSaysTruthfullyWhoAnswers) {
  see("s1", "10.0.1.1", "SW1");
  see("s2", "10.0.1.2", "SW2");
  see("s1", "10.0.1.2", "SW1");
  EXPECT_NE(reason("s1", "IdentityConflict").find("10.0.1.1 answers as well"), std::string::npos);
  lose("s1", "10.0.1.1", "SW1");
  EXPECT_NE(reason("s1", "IdentityConflict").find("10.0.1.1 is silent"), std::string::npos)
      << reason("s1", "IdentityConflict");
}

TEST_F(Recognize, ManagersInConflictAreNotSaidToBeSilent) {
  Node& m1 = fleet_.worker("m1");
  Node& m2 = fleet_.worker("m2");
  const auto silent = no_manager_to_ask({&m1, &m2}, "nobody answers");
  EXPECT_EQ(silent.message, "nobody answers");
  EXPECT_NE(silent.hint.find("`clusterctl node update m1 m2`"), std::string::npos);
  set_condition(m2, condition::kIdentityConflict, "x", "", at(1));
  m2.status.elsewhere = Elsewhere{m2.spec.addr, "evil", at(1)};
  const auto doubtful = no_manager_to_ask({&m1, &m2}, "nobody answers");
  EXPECT_NE(doubtful.message.find("IdentityConflict: m2"), std::string::npos) << doubtful.message;
  EXPECT_EQ(doubtful.hint, conflict_hint(m2));
}

TEST_F(Recognize, TwoNodesWithOneIdentityBlockEachOther) {
  fleet_.worker("w1");
  fleet_.worker("w2");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  facts("w2", {"SA1", kUuid, kHostKey2, {kMac}});
  for (const char* name : {"w1", "w2"}) {
    EXPECT_TRUE(blocked(name));
    EXPECT_NE(reason(name, "IdentityConflict").find("10.0.0.11"), std::string::npos);
    EXPECT_NE(reason(name, "IdentityConflict").find("10.0.0.12"), std::string::npos);
  }
  fleet_.snapshot().nodes.erase(fleet_.node("w1").id);
  settle();
  EXPECT_FALSE(has("w2", "IdentityConflict"));
}

TEST_F(Recognize, BladesOfOneEnclosureAreNoConflict) {
  for (const char* name : {"w1", "w2"}) fleet_.worker(name);
  facts("w1", {"CH", kUuid, kHostKey1, {kMac}});
  facts("w2", {"CH", kOtherUuid, kHostKey2, {kOtherMac}});
  EXPECT_FALSE(has("w1", "IdentityConflict"));
  EXPECT_FALSE(has("w2", "IdentityConflict"));
  EXPECT_EQ(see("w3", "10.0.1.3", "CH").finding, Finding::kNew) << "that serial means nothing";
}

TEST_F(Recognize, ReportsOfAWholeEnclosureStopNoWork) {
  Node& m1 = fleet_.worker("m1");
  facts("m1", {"CH", kUuid, kHostKey1, {kMac}});
  for (int round = 0; round < 2; ++round) {
    for (const char* number : {"2", "3", "4", "5"}) {
      const auto seen =
          see("b" + std::string(number) + "-ch", "10.0.1." + std::string(number), "CH");
      EXPECT_EQ(seen.finding, round == 0 ? Finding::kNew : Finding::kKnown) << seen.message;
    }
    see("m1", m1.spec.addr, "CH");
    EXPECT_EQ(fleet_.snapshot().nodes.size(), 5u);
    for (const auto& [id, node] : fleet_.snapshot().nodes)
      EXPECT_TRUE(node.status.conditions.empty()) << node.name;
  }
  lose("b3-ch", "10.0.1.3", "CH");
  EXPECT_EQ(fleet_.node("b3-ch").status.presence, Presence::kDisappeared);
  EXPECT_EQ(fleet_.node("b2-ch").status.presence, Presence::kDiscovered);
  EXPECT_EQ(see("b3-ch", "10.0.1.33", "CH").finding, Finding::kMoved) << "by its name";
}

TEST_F(Recognize, ASerialAloneMakesNoConflictBetweenNodes) {
  for (const char* name : {"w1", "w2", "w3"}) {
    fleet_.worker(name).spec.addr = std::string(name) + ".net";
    facts(name, {"CH", name == std::string("w3") ? kUuid : "", "", {}});
  }
  for (const char* name : {"w1", "w2", "w3"}) EXPECT_FALSE(has(name, "IdentityConflict")) << name;
}

RC_GTEST_PROP(RecognizeProperty, ConflictsAreMutualAndBlock, ()) {
  FleetBuilder fleet;
  std::set<std::string> changed;
  const int nodes = *rc::gen::inRange(2, 6);
  for (int i = 0; i < nodes; ++i) {
    Node& n = fleet.add("n" + std::to_string(i));
    Identity identity{*rc::gen::element<std::string>("", "None", "SA1", "SB2"),
                      *rc::gen::element<std::string>("", kUuid, kOtherUuid),
                      *rc::gen::element<std::string>("", kHostKey1),
                      {}};
    if (*rc::gen::arbitrary<bool>()) identity.macs = {*rc::gen::element(kMac, kOtherMac)};
    n.status.identity = identity;
    changed.insert(n.id);
  }
  settle_conflicts(fleet.snapshot(), changed, at(1), changed);
  for (const auto& [id, node] : fleet.snapshot().nodes) {
    const auto twins =
        matching_nodes(fleet.snapshot(), {node.name, node.spec.addr, known_identity(node)}, id);
    RC_ASSERT(twins.empty() != has_condition(node.status, "IdentityConflict"));
    RC_ASSERT(twins.empty() != identity_block(node, false).has_value());
    for (const Node* t : twins) RC_ASSERT(has_condition(t->status, "IdentityConflict"));
  }
  const auto before = fleet.snapshot().nodes;
  std::set<std::string> again;
  settle_conflicts(fleet.snapshot(), changed, at(2), again);
  RC_ASSERT(again.empty());
  RC_ASSERT(before == fleet.snapshot().nodes);
}

}  // namespace
}  // namespace clusterctl::fleet
