// Which node a machine is that is reported, looked at or has given its facts.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "fleet/input_checks.h"
#include "fleet/recognize_fixture.h"

namespace clusterctl::fleet {
namespace {

TEST_F(Recognize, AnUnknownMachineBecomesANodeAsThePolicySays) {
  EXPECT_EQ(see("web", "10.0.1.1", "SA1").finding, Finding::kNew);
  EXPECT_EQ(fleet_.node("web").spec.acceptance, Acceptance::kAccepted);
  EXPECT_EQ(fleet_.node("web").status.presence, Presence::kDiscovered);
  fleet_.snapshot().cluster.accept_policy = "manual";
  EXPECT_EQ(see("db", "10.0.1.2", "SB2").finding, Finding::kNew);
  EXPECT_EQ(fleet_.node("db").spec.acceptance, Acceptance::kPending);
}

TEST_F(Recognize, EqualNamesAndOtherSerialsAreTwoNodes) {
  see("web", "10.0.1.1", "SA1");
  const auto second = see("web", "10.0.1.2", "SB2");
  EXPECT_EQ(second.finding, Finding::kNew);
  EXPECT_EQ(fleet_.snapshot().nodes.at(second.node).name, "web-sb2");
  EXPECT_FALSE(has("web", "IdentityConflict"));
}

TEST_F(Recognize, WithoutASerialNameAndAddressDecide) {
  see("v1", "10.0.1.1", "");
  EXPECT_EQ(see("v2", "10.0.1.2", "None").finding, Finding::kNew) << "no serial equals no serial";
  EXPECT_EQ(see("v1", "10.0.1.1", "").finding, Finding::kKnown);
  EXPECT_EQ(see("v1.example.com", "10.0.1.1", "0000").finding, Finding::kKnown);
  EXPECT_EQ(fleet_.snapshot().nodes.size(), 2u);
}

TEST_F(Recognize, AMachineThatMovedTakesItsNodeAlong) {
  see("web", "10.0.1.1", "SA1");
  lose("web", "10.0.1.1", "SA1");
  const auto moved = see("web", "10.0.1.9", "SA1");
  EXPECT_EQ(moved.finding, Finding::kMoved);
  EXPECT_EQ(fleet_.node("web").spec.addr, "10.0.1.9");
  EXPECT_EQ(fleet_.node("web").status.presence, Presence::kDiscovered);
  EXPECT_EQ(fleet_.snapshot().nodes.size(), 1u);
}

TEST_F(Recognize, AMoveOfAMemberHasToBeVerified) {
  Node& worker = fleet_.worker("w1");
  worker.status.identity = Identity{"SA1", "", "", {}};
  lose("w1", worker.spec.addr, "SA1");
  see("w1", "10.0.1.9", "SA1");
  EXPECT_NE(reason("w1", "NeedsVerification").find("10.0.1.9"), std::string::npos);
}

TEST_F(Recognize, WhoWasReportedElsewhereMovesThereWhenItsOldPlaceIsSilent) {
  see("web", "10.0.1.1", "SA1");
  see("web", "10.0.1.2", "SA1");
  record_presence(fleet_.snapshot(), "made1", Presence::kDisappeared, at(50), changed_);
  settle();
  EXPECT_EQ(fleet_.node("web").spec.addr, "10.0.1.2");
  EXPECT_EQ(fleet_.node("web").status.presence, Presence::kDiscovered);
  EXPECT_FALSE(has("web", "IdentityConflict"));
}

TEST_F(Recognize, AnAddressOfANodeIsNotGivenAway) {
  see("web", "10.0.1.1", "SA1");
  EXPECT_EQ(see("other", "10.0.1.1", "SB2").finding, Finding::kConflict);
  EXPECT_EQ(fleet_.snapshot().nodes.size(), 1u);
  EXPECT_TRUE(has("web", "IdentityConflict"));
  EXPECT_EQ(see("web", "10.0.1.1", "SA1").finding, Finding::kKnown);
  EXPECT_FALSE(has("web", "IdentityConflict")) << "its own machine is back";
}

TEST_F(Recognize, ASwappedBladeIsTheSameNodeAndAsksFirst) {
  fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  facts("w1", {"SB2", kUuid, kHostKey1, {kMac}});
  EXPECT_NE(reason("w1", "HardwareReplaced").find("\"SA1\" → \"SB2\""), std::string::npos)
      << reason("w1", "HardwareReplaced");
  EXPECT_EQ(fleet_.node("w1").status.identity->serial, "SA1") << "not accepted yet";
  EXPECT_TRUE(blocked("w1"));
  EXPECT_FALSE(blocked("w1", /*leaves=*/true)) << "a way out";

  ASSERT_TRUE(confirm_hardware(fleet_.snapshot(), fleet_.node("w1").id, at(40), changed_));
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
  EXPECT_TRUE(has("w1", "NeedsVerification"));
  EXPECT_EQ(fleet_.node("w1").status.identity->serial, "SB2");
  EXPECT_FALSE(confirm_hardware(fleet_.snapshot(), fleet_.node("w1").id, at(40), changed_));
}

TEST_F(Recognize, ABladeThatComesBackAsksNoMore) {
  fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  facts("w1", {"SB2", kUuid, kHostKey1, {kMac}});
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
}

TEST_F(Recognize, AReplacedBladeThatOnlyAMonitorReportedIsConfirmedToo) {
  fleet_.worker("w1").spec.addr = "10.0.1.1";
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  EXPECT_EQ(see("w1", "10.0.1.1", "SB2").finding, Finding::kReplaced);
  ASSERT_TRUE(confirm_hardware(fleet_.snapshot(), fleet_.node("w1").id, at(40), changed_));
  EXPECT_EQ(see("w1", "10.0.1.1", "SB2").finding, Finding::kKnown);
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
}

TEST_F(Recognize, SilenceConfirmsNoOtherHardware) {
  struct Row {
    const char* what;
    Identity silent;
  };
  const std::vector<Row> rows{
      {"nothing", {}},
      {"a placeholder", {"To be filled by O.E.M.", kUuid, kHostKey1, {kMac}}},
      {"no serial", {"", kUuid, kHostKey1, {kMac}}},
      {"network cards alone", {"", "", kHostKey1, {kMac}}},
      {"the host key alone", {"", "", kHostKey1, {}}},
      {"the serial without the UUID", {"SA1", "", kHostKey1, {}}},
  };
  for (const Row& row : rows) {
    const std::string name = std::string("w") + std::to_string(&row - rows.data());
    fleet_.worker(name);
    const std::string tail = std::to_string(&row - rows.data());
    const auto own = [&](Identity i) {  // machines of one test are different machines
      if (!i.serial.empty() && i.serial[0] == 'S') i.serial += tail;
      if (!i.uuid.empty()) i.uuid.back() = tail[0];
      for (std::string& mac : i.macs) mac.back() = tail[0];
      return i;
    };
    facts(name, own({"SA1", kUuid, kHostKey1, {kMac}}));
    facts(name, own({"SB2", kUuid, kHostKey1, {kMac}}));
    ASSERT_TRUE(has(name, "HardwareReplaced")) << row.what;
    facts(name, own(row.silent));
    EXPECT_TRUE(has(name, "HardwareReplaced")) << row.what << ", by facts";
    see(name, fleet_.node(name).spec.addr, own(row.silent));
    EXPECT_TRUE(has(name, "HardwareReplaced")) << row.what << ", by a monitor";
    EXPECT_EQ(*fleet_.node(name).status.identity, own({"SA1", kUuid, kHostKey1, {kMac}}));
    facts(name, own({"SA1", kUuid, kHostKey1, {kMac}}));
    EXPECT_FALSE(has(name, "HardwareReplaced")) << row.what << ", the accepted one is back";
  }
}

TEST_F(Recognize, NoMachineIsOverlookedBecauseOfItsName) {
  struct Row {
    std::string first, second;
    Identity identity;
    std::string name;
  };
  const std::string longest(63, 'n');
  const std::vector<Row> rows{
      {"k.example.com", "k", {"K2", "", "", {}}, "k-k2"},
      {"k", "k.example.com", {"K2", "", "", {}}, "k-k2.example.com"},
      {"k.example.com", "k.example.com", {"K2", "", "", {}}, "k-k2.example.com"},
      {"k", "k", {"A/B 7", "", "", {}}, "k-a-b-7"},
      {longest, longest, {"L2", "", "", {}}, std::string(60, 'n') + "-l2"},
      {"k", "k", {"K1", kOtherUuid, "", {kOtherMac}}, "k-k1"},
      {"k", "k", {"", kOtherUuid, "", {}}, "k-4c4c4544-0031-3010-8052-b4c04f4e"},
  };
  for (const Row& row : rows) {
    fleet_ = FleetBuilder();
    see(row.first, "10.0.1.1", Identity{"K1", kUuid, "", {kMac}});
    const auto second = see(row.second, "10.0.1.2", row.identity);
    ASSERT_EQ(second.finding, Finding::kNew) << row.second << ": " << second.message;
    const std::string name = fleet_.snapshot().nodes.at(second.node).name;
    EXPECT_EQ(name, row.name);
    EXPECT_TRUE(check_name(name)) << name;
    const auto again = see(row.second, "10.0.1.2", row.identity);
    EXPECT_EQ(again.node, second.node);
    EXPECT_EQ(again.message.find("rename"), std::string::npos) << "that name is not free";
  }
}

TEST_F(Recognize, MachinesThatChangedPlacesMoveAllAtOnce) {
  for (const int count : {2, 3}) {
    fleet_ = FleetBuilder();
    const auto serial = [](int i) { return "SW" + std::to_string(i); };
    const auto name = [](int i) { return "s" + std::to_string(i); };
    const auto addr = [&](int i) { return "10.0.1." + std::to_string(i % count + 1); };
    for (int i = 0; i < count; ++i) see_later(10, name(i), addr(i), serial(i));
    for (int i = 0; i < count; ++i) {
      EXPECT_EQ(see_later(11, name(i), addr(i + 1), serial(i)).finding,
                i + 1 < count ? Finding::kConflict : Finding::kMoved);
    }
    for (int i = 0; i < count; ++i) {
      EXPECT_EQ(fleet_.node(name(i)).spec.addr, addr(i + 1));
      EXPECT_FALSE(has(name(i), "IdentityConflict")) << name(i);
      EXPECT_EQ(fleet_.node(name(i)).status.presence, Presence::kDiscovered);
    }
  }
}

TEST_F(Recognize, WhoWasSeenAtHomeSinceHasNotChangedPlaces) {
  see_later(10, "s1", "10.0.1.1", "SW1");
  see_later(10, "s2", "10.0.1.2", "SW2");
  see_later(11, "s1", "10.0.1.2", "SW1");
  see_later(12, "s1", "10.0.1.1", "SW1");
  EXPECT_EQ(see_later(13, "s2", "10.0.1.1", "SW2").finding, Finding::kConflict);
  EXPECT_EQ(fleet_.node("s1").spec.addr, "10.0.1.1");
  EXPECT_EQ(see_later(14, "s1", "10.0.1.2", "SW1").finding, Finding::kMoved);
  EXPECT_EQ(fleet_.node("s1").spec.addr, "10.0.1.2");
  EXPECT_EQ(fleet_.node("s2").spec.addr, "10.0.1.1");
}

TEST_F(Recognize, AnImageSetAnewIsTheSameMachineThatHasToBeVerified) {
  fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  facts("w1", {"SA1", kUuid, kHostKey2, {kMac}});
  EXPECT_TRUE(has("w1", "NeedsVerification"));
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
  EXPECT_EQ(fleet_.node("w1").status.identity->host_key, kHostKey2);
}

TEST_F(Recognize, APlaceholderForgetsNothingThatWasAccepted) {
  fleet_.worker("w1");
  facts("w1", {"SA1", kUuid, kHostKey1, {kMac}});
  facts("w1", {"To be filled by O.E.M.", kUuid, kHostKey1, {"00:00:00:00:00:00"}});
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
  facts("w1", {"SA1", "03000200-0400-0500-0006-000700080009", kHostKey1, {kMac}});
  EXPECT_FALSE(has("w1", "HardwareReplaced"));
  EXPECT_EQ(*fleet_.node("w1").status.identity, (Identity{"SA1", kUuid, kHostKey1, {kMac}}));
  facts("w1", {"SB2", kUuid, kHostKey1, {kMac}});
  EXPECT_NE(reason("w1", "HardwareReplaced").find("\"SA1\" → \"SB2\""), std::string::npos)
      << "the serial is still compared";
}

TEST_F(Recognize, RenamedMachinesAreOfferedNotRenamed) {
  see("old", "10.0.1.1", "SA1");
  const auto again = see("new", "10.0.1.1", "SA1");
  EXPECT_EQ(again.finding, Finding::kKnown);
  EXPECT_NE(again.message.find("node rename old new"), std::string::npos) << again.message;
  ASSERT_TRUE(rename_node(fleet_.snapshot(), again.node, "new", changed_));
  EXPECT_EQ(fleet_.node("new").id, again.node);
  fleet_.worker("w1");
  EXPECT_EQ(rename_node(fleet_.snapshot(), fleet_.node("w1").id, "w9", changed_).error().reason,
            "commissioned");
  EXPECT_EQ(rename_node(fleet_.snapshot(), again.node, "w1", changed_).error().reason,
            "name_taken");
  EXPECT_FALSE(rename_node(fleet_.snapshot(), again.node, "{{ evil }}", changed_));
}

TEST_F(Recognize, RejectedMachinesStayRejected) {
  fleet_.snapshot().cluster.accept_policy = "manual";
  see("web", "10.0.1.1", "SA1");
  fleet_.node("web").spec.acceptance = Acceptance::kRejected;
  EXPECT_EQ(see("web", "10.0.1.1", "SA1").finding, Finding::kIgnored);
  EXPECT_EQ(fleet_.snapshot().nodes.size(), 1u);
}

TEST_F(Recognize, UnknownMachinesThatGoAreNobody) {
  EXPECT_EQ(lose("x", "10.9.9.9", "SZ9").finding, Finding::kIgnored);
  EXPECT_TRUE(changed_.empty());
}

// ------------------------------------------------------------------------

struct Machine {
  std::string name, serial, uuid;
};

// Machines with placeholders, serials of their own or of the enclosure, reported in any order and

// from any of three addresses each.

RC_GTEST_PROP(RecognizeProperty, NoMachineBecomesTwoNodesAndNoTwoMachinesOne, ()) {
  FleetBuilder fleet;
  std::set<std::string> changed;
  int made = 0;
  const int machines = *rc::gen::inRange(1, 6);
  std::vector<Machine> all;
  for (int i = 0; i < machines; ++i) {
    const bool placeholder = *rc::gen::arbitrary<bool>();
    all.push_back({"m" + std::to_string(i),
                   placeholder
                       ? *rc::gen::element<std::string>("", "None", "0000", "Default string")
                       : "S" + std::to_string(i),
                   placeholder ? "03000200-0400-0500-0006-000700080009" : ""});
  }
  std::map<std::string, std::string> node_of;  // machine -> node
  const int reports = *rc::gen::inRange(1, 30);
  for (int r = 0; r < reports; ++r) {
    const Machine& m = all[*rc::gen::inRange<size_t>(0, all.size())];
    const int place = *rc::gen::inRange(1, 4);
    const Sighting s{m.name,
                     "10.0." + m.name.substr(1) + "." + std::to_string(place),
                     {m.serial, m.uuid, "", {}}};
    const bool gone = *rc::gen::arbitrary<bool>();
    const Recognized found =
        gone ? disappeared(fleet.snapshot(), s, at(r), changed)
             : discovered(
                   fleet.snapshot(), s, [&] { return "id" + std::to_string(++made); }, at(r),
                   changed);
    settle_conflicts(fleet.snapshot(), changed, at(r), changed);
    if (found.node.empty()) continue;
    const auto [it, first] = node_of.emplace(m.name, found.node);
    RC_ASSERT(it->second == found.node);
    for (const auto& [name, id] : node_of) RC_ASSERT(name == m.name || id != found.node);
  }
  RC_ASSERT(fleet.snapshot().nodes.size() <= all.size());
  std::set<std::string> addrs;
  for (const auto& [id, node] : fleet.snapshot().nodes) {
    RC_ASSERT(addrs.insert(node.spec.addr).second);
    RC_ASSERT(has_condition(node.status, "IdentityConflict") == node.status.elsewhere.has_value());
  }
}

// Conflict is mutual, and whoever is in one is not worked on.

}  // namespace
}  // namespace clusterctl::fleet
