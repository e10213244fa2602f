// Simulated looks try a network in which some pairs of nodes are cut, and the verdict names them.
#include "look/overlay.h"

#include <functional>

#include "health/finders.h"
#include "health/health_fixture.h"

namespace clusterctl::health {
namespace {

using testing::ElementsAre;

class OverlayTest : public HealthTest {
 protected:
  using Name = const std::string&;

  OverlayTest() { look_at_all(); }

  void look_at_all() {
    for (const fleet::Node& node : fleet_.all()) look_at(node.name);
  }

  // A node's address in each network is its name.
  void look_at(Name name) {
    if (dead_.contains(name)) return;
    std::set<std::string> usable;
    for (const fleet::Node& node : fleet_.all()) {
      if (!busy_.contains(node.id) && takes_traffic(node, catalog_, looked_))
        usable.insert(node.id);
    }
    const auto peers = look::overlay_peers(*overlay_, fleet_[name].id, usable);
    most_peers_ = std::max(most_peers_, peers.size());
    look::SeenOverlay seen;
    seen.lacks_ipvs = without_ipvs_.contains(name);
    for (const std::string& network : networks_(name))
      seen.endpoints[network] = {name, fleet::at(made_[name])};
    for (const look::OverlayPeer& peer : peers) {
      auto& loss = seen.tries[{peer.network, peer.address}];
      if (dead_.contains(peer.address) || is_cut_(name, peer.address, peer.network) ||
          is_cut_(peer.address, name, peer.network))
        loss = fleet::OverlayLoss{peer.network, "UDP port 4789"};
    }
    last_look_ = std::max(fleet::at(now_), last_look_ + std::chrono::milliseconds(1));
    const Time now = last_look_;
    for (const std::string& id :
         look::take_overlay(*overlay_, fleet_[name].id, peers, seen, now, now))
      hurried_.insert(id);
    looked_.overlay = overlay_;
  }

  // Each 10 s the managers get a look, and so do the nodes that are hurried or in trouble.
  void look_for(int64_t seconds) {
    for (int64_t i = 0; i < seconds; i += 10) {
      pass(10);
      std::set<std::string> due = in_overlay_trouble(looked_);
      due.merge(hurried_);
      hurried_.clear();
      for (const char* name : {"m1", "m2", "m3"}) due.insert(fleet_[name].id);
      most_looks_ = std::max(most_looks_, due.size());
      for (const std::string& id : due) look_at(fleet_.snapshot().nodes.at(id).name);
    }
  }

  void cut_off(Name node) {
    is_cut_ = [node](Name a, Name, Name) { return a == node; };
  }

  void run_workload(bool published) {
    fleet::Workloads workloads;
    workloads.services.push_back(
        {"web", "replicated", "", 1, 1, false, "", false, "", true, published});
    looked_.workloads = std::make_shared<fleet::Workloads>(workloads);
  }

  std::shared_ptr<fleet::Overlay> overlay_ = std::make_shared<fleet::Overlay>();
  std::function<bool(Name, Name, Name)> is_cut_ = [](Name, Name, Name) { return false; };
  std::function<std::vector<std::string>(Name)> networks_ = [](Name) {
    return std::vector<std::string>{"ingress"};
  };
  std::set<std::string> dead_, without_ipvs_, hurried_;
  std::map<std::string, int64_t> made_;
  Time last_look_{};
  size_t most_peers_ = 0, most_looks_ = 0;
};

TEST_F(OverlayTest, ANodeThatIsCutOffIsNamedAloneWithThePortUntilItIsReachedAgain) {
  cut_off("w7");
  look_for(10);
  EXPECT_THAT(rows(), ElementsAre());
  look_for(30);
  EXPECT_EQ(verdict(), "critical: w7: the overlay network is cut");
  EXPECT_EQ(report_.rows[0].detail(),
            "the network ingress carries nothing to or from there (UDP port 4789)");
  cut_off("");
  look_at("w7");
  EXPECT_THAT(rows(), ElementsAre()) << "the older failures of its peers blame nobody";
  look_for(10);
  EXPECT_TRUE(in_overlay_trouble(looked_).empty());
}

TEST_F(OverlayTest, ANodeThatComesBackForAMomentIsStillNamedAlone) {
  cut_off("w7");
  look_for(40);
  for (const char* lucky : {"w7", "m1", "w7"}) {
    cut_off("");
    look_at(lucky);
    cut_off("w7");
    look_for(20);
    EXPECT_EQ(verdict(), "critical: w7: the overlay network is cut") << lucky;
  }
}

TEST_F(OverlayTest, ACutThatRemainsOfALargerOneNamesItsTwoEnds) {
  cut_off("w7");
  look_for(40);
  is_cut_ = [](Name a, Name b, Name) { return a == "w7" && b == "m1"; };
  look_for(60);
  EXPECT_EQ(verdict(), "critical: m1, w7: the overlay network is cut");
}

TEST_F(OverlayTest, ACutBetweenTwoNodesNamesBoth) {
  is_cut_ = [](Name a, Name b, Name) { return a == "w2" && b == "m1"; };
  look_for(120);
  EXPECT_EQ(verdict(), "critical: m1, w2: the overlay network is cut");
  EXPECT_EQ(report_.rows[0].detail(),
            "the network ingress carries nothing between m1 and w2 (UDP port 4789)");
}

TEST_F(OverlayTest, ACutOfAllNodesNamesAll) {
  is_cut_ = [](Name, Name, Name) { return true; };
  look_for(120);
  EXPECT_EQ(verdict(), "critical: m[1-3], w[1-50]: the overlay network is cut");
}

TEST_F(OverlayTest, AnotherNetworkIsTriedWithoutIngressAndBlamesNoBystanderBesideIt) {
  networks_ = [](Name name) {
    return name == "m1" || name == "w1" ? std::vector<std::string>{"ingress", "secret"}
                                        : std::vector<std::string>{"ingress"};
  };
  look_at_all();
  cut_off("w1");
  look_for(60);
  EXPECT_EQ(verdict(), "critical: w1: the overlay network is cut");
  networks_ = [](Name) { return std::vector<std::string>{"secret"}; };
  look_at_all();
  look_for(60);
  EXPECT_EQ(verdict(), "critical: w1: the overlay network is cut");
  EXPECT_THAT(report_.rows[0].detail(), testing::StartsWith("the network secret "));
}

TEST_F(OverlayTest, ANodeThatIsDownUnderWorkOrJustStartedIsNotBlamed) {
  dead_ = {"w1"};
  busy_ = {fleet_["w2"].id};
  made_["w3"] = now_;
  is_cut_ = [](Name a, Name, Name) { return a == "w2" || a == "w3"; };
  look_for(40);
  EXPECT_THAT(rows(), ElementsAre());
  look_for(20);
  EXPECT_EQ(verdict(), "critical: w3: the overlay network is cut");
}

TEST_F(OverlayTest, TheWorkIsBoundedInAFleetOfAThousand) {
  for (int i = 51; i <= 997; ++i) {
    const fleet::Node& node = fleet_.worker("w" + std::to_string(i));
    (*overlay_)[node.id].endpoints["ingress"] = {node.name, fleet::at(0)};
  }
  cut_off("w900");
  look_for(140);
  verdict();
  EXPECT_THAT(report_.rows[0].nodes(), ElementsAre("w900"));
  is_cut_ = [](Name, Name, Name) { return true; };
  look_for(60);
  verdict();
  EXPECT_GT(report_.rows[0].nodes().size(), 50U);
  EXPECT_EQ(most_peers_, 32U);
  EXPECT_LE(most_looks_, 103U);
}

TEST_F(OverlayTest, AMissingIpvsIsNamedOnlyWhereAServiceNeedsIt) {
  without_ipvs_ = {"w1", "w2"};
  networks_ = [](Name name) {
    return name == "w2" ? std::vector<std::string>{"ingress", "back"}
                        : std::vector<std::string>{"ingress"};
  };
  look_at_all();
  EXPECT_THAT(rows(), ElementsAre());
  run_workload(false);
  EXPECT_EQ(verdict(), "warning: w2: the kernel lacks ip_vs");
  run_workload(true);
  EXPECT_EQ(verdict(), "warning: w[1-2]: the kernel lacks ip_vs");
}

TEST_F(OverlayTest, ANodeWithoutIngressIsNamedOnceAServicePublishesAPort) {
  networks_ = [](Name name) { return std::vector<std::string>(name == "w1" ? 0 : 1, "ingress"); };
  look_at_all();
  look_for(60);
  EXPECT_THAT(rows(), ElementsAre());
  run_workload(true);
  look_for(10);
  EXPECT_EQ(verdict(), "critical: w1: the overlay network is cut");
}

}  // namespace
}  // namespace clusterctl::health
