// Plans warn if one failure domain would hold the managers' majority or the whole registry.
#include "plan/rules/shared_chassis.h"

#include <gmock/gmock.h>

#include "plan/apply/difference.h"
#include "plan/ucp_fixture.h"

namespace clusterctl::plan {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

std::vector<std::string> chassis_warnings(const std::vector<Problem>& warnings) {
  std::vector<std::string> out;
  for (const Problem& w : warnings) {
    if (w.code == "shared_chassis") out.push_back(w.message + " | " + w.hint);
  }
  return out;
}

class SharedChassisTest : public PlanTest {
 protected:
  // Each letter is a node in that chassis, and "?" one in an unknown chassis.
  void site(std::string_view managers, std::string_view workers, std::string_view unused = "") {
    const auto add = [](std::string_view letters, const char* prefix, const auto& make) {
      for (size_t i = 0; i < letters.size(); ++i) {
        fleet::Node& node = make(prefix + std::to_string(i + 1));
        if (letters[i] != '?')
          node.status.hardware.emplace().chassis = std::string("FOX") + letters[i];
      }
    };
    add(managers, "m", [&](const std::string& name) -> auto& { return fleet_.manager(name); });
    add(workers, "w", [&](const std::string& name) -> auto& { return fleet_.worker(name); });
    add(unused, "n", [&](const std::string& name) -> auto& { return fleet_.add(name); });
    fleet_.report();
  }
  Names warned(const Json& body) { return chassis_warnings(accepted(body).warnings); }
  Names warned(const char* kind, const Names& nodes) {
    return warned({{"kind", kind}, {"nodes", nodes}});
  }
  Names hints_now() {
    Names out;
    for (const SharedDomain& one : shared_domains(fleet_.snapshot(), catalog_))
      out.push_back(one.hint());
    return out;
  }
};

TEST_F(SharedChassisTest, ACommissionNamesTheWorkerToPromoteInstead) {
  site("AB", "ABC", "A");
  EXPECT_THAT(warned(commission({"n1"}, "service-master")),
              ElementsAre("the failure domain FOXA holds 2 of 3 managers (m1, n1), so the majority "
                          "fails with it | make w3 a manager instead of n1: `clusterctl node "
                          "promote w3`, then `clusterctl node demote n1`"));
  EXPECT_THAT(warned(commission({"n1"}, "service-worker")), IsEmpty());
}

TEST_F(SharedChassisTest, EveryWayToChangeTheManagersWarns) {
  site("AABCD", "AE", "AE");
  EXPECT_THAT(hints_now(), IsEmpty());
  const auto warns = ElementsAre(HasSubstr("make w2 a manager instead of"));
  EXPECT_THAT(warned("promote", {"w1"}), warns);
  EXPECT_THAT(warned("promote", {"w2"}), IsEmpty());
  EXPECT_THAT(warned({{"kind", "update"}, {"nodes", {"w1"}}, {"host_group", "service-master"}}),
              warns);
  EXPECT_THAT(warned("demote", {"m5"}), ElementsAre(HasSubstr("holds 2 of 4 managers (m1, m2)")));
  EXPECT_THAT(warned("demote", {"m1"}), IsEmpty());
  EXPECT_THAT(warned("decommission", {"m4", "m5"}), warns);
  EXPECT_THAT(warned({{"kind", "replace"}, {"nodes", {"m5"}}, {"with", "n1"}}), warns);
  EXPECT_THAT(warned({{"kind", "replace"}, {"nodes", {"m5"}}, {"with", "n2"}}), IsEmpty());
}

TEST_F(SharedChassisTest, AReplacementIsJudgedByItsEnd) {
  site("ABC", "", "A");
  EXPECT_THAT(warned({{"kind", "replace"}, {"nodes", {"m1"}}, {"with", "n1"}}), IsEmpty());
  // The new node inherits the label of the old one.
  fleet_["m2"].spec.labels["failure_domain"] = "FOXB";
  EXPECT_THAT(warned({{"kind", "replace"}, {"nodes", {"m2"}}, {"with", "n1"}}), IsEmpty());
  EXPECT_THAT(warned({{"kind", "replace"}, {"nodes", {"m3"}}, {"with", "n1"}}),
              ElementsAre(HasSubstr("there is no node to promote instead")));
}

TEST_F(SharedChassisTest, AnApplyIsJudgedByItsEnd) {
  site("AAB", "CA");
  const auto swapping = [&](const std::string& up) {
    DesiredFleet wanted;
    wanted.nodes = {{up, {{"host_group", "service-master"}}},
                    {"m2", {{"host_group", "service-worker"}}}};
    const std::map<std::string, Busy> busy;
    const auto d = difference({fleet_.snapshot(), catalog_, busy, {}, {}}, wanted);
    EXPECT_TRUE(d && d->steps.size() == 2);
    return chassis_warnings(d.value_or(Difference{}).warnings);
  };
  EXPECT_THAT(swapping("w1"), IsEmpty());
  EXPECT_THAT(swapping("w2"), ElementsAre(HasSubstr("make w1 a manager instead of w2")));
}

TEST_F(SharedChassisTest, OtherWorkOnASharedChassisHasNoWarning) {
  site("AAA", "BC");
  for (const char* kind : {"update", "reboot", "verify", "drain"})
    EXPECT_THAT(warned(kind, {"m1"}), IsEmpty()) << kind;
  EXPECT_THAT(warned("decommission", {"w1"}), IsEmpty());
}

TEST_F(SharedChassisTest, TheAdviceFitsTheSite) {
  struct Case {
    const char *managers, *workers, *unused, *advice;
  };
  for (const Case& c : std::vector<Case>{
           {"AA", "B", "", ""},
           {"???", "A", "", ""},
           {"AA???", "", "", ""},
           {"AAB", "AB", "?", "there is no node to promote instead"},
           {"AAB", "?C", "", "make w2 a manager instead of m2"},
           {"AAB", "B?", "", "make w2 a manager instead of m2 (no domain is known for w2): "},
           {"AAA", "BBC", "", "make w1, w3 managers instead of m2, m3"},
           {"AAA", "BB", "", "a full fix takes a node in a further domain; until then, make w1"},
           {"AAB", "", "C",
            "make n1 a manager instead of m2: `clusterctl node commission n1 "
            "--host-group=manager`, then `clusterctl node demote m2`"},
           {"AABC", "D", "", "demote m2, and no domain holds the majority"},
           {"AAABC", "B", "", "make w1 a manager instead of m3"},
           {"AAABC", "", "", "demote m2, m3, and no domain"}}) {
    fleet_ = {};
    site(c.managers, c.workers, c.unused);
    if (*c.advice == 0) {
      EXPECT_THAT(hints_now(), IsEmpty()) << c.managers;
    } else {
      EXPECT_THAT(hints_now(), ElementsAre(StartsWith(c.advice))) << c.managers << " " << c.workers;
    }
  }
}

TEST_F(SharedChassisTest, OnlyANodeThatCouldBePromotedIsNamed) {
  site("AAB", "CCCCC");
  fleet_["w1"].status.presence = fleet::Presence::kDisappeared;
  fleet_["w2"].status.lifecycle = fleet::Lifecycle::kMaintenance;
  fleet_["w3"].status.applied->capabilities = {"dtr-controller"};
  fleet_["w4"].status.services["swarm"].healthy = false;
  const auto found = shared_domains(fleet_.snapshot(), catalog_);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].request["nodes"], Json::array({"w5"}));
  EXPECT_THAT(warned(found[0].request), ElementsAre(HasSubstr("| demote m2, and no domain")));
}

TEST_F(SharedChassisTest, ARegistryInOneDomainIsNamedWithAPlaceForAReplica) {
  catalog_ = ucp_catalog();
  UcpFleet ucp;
  shared_storage(ucp);
  ucp.manager("m1");
  ucp.registry("r1", "dtr-controller");
  for (const char* name : {"n1", "n2"}) ucp.fleet.add(name);
  for (const char* name : {"r1", "n1"}) ucp[name].spec.labels["failure_domain"] = "left";
  fleet_ = ucp.fleet;
  EXPECT_THAT(hints_now(), IsEmpty());
  const Json beside = commission({"n1"}, "service-worker", {"dtr-replica"});
  EXPECT_THAT(warned(beside),
              ElementsAre("the failure domain left holds all registry nodes (n1, r1), so the "
                          "registry fails with it | there is no node in another domain that could "
                          "carry a replica"));
  fleet_["n2"].spec.labels["failure_domain"] = "right";
  EXPECT_THAT(warned(beside), ElementsAre(HasSubstr("`clusterctl node commission n2 --host-group="
                                                    "worker --capabilities=registry-replica`")));
  EXPECT_THAT(warned(commission({"n1", "n2"}, "service-worker", {"dtr-replica"})), IsEmpty());
}

}  // namespace
}  // namespace clusterctl::plan
