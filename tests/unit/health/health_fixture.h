// Three healthy managers and fifty workers with the real catalog, and ways to damage them.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "fakes/fleet_builder.h"
#include "health/incidents.h"
#include "health/lasting_faults.h"
#include "plan/plan.h"

namespace clusterctl::health {

class HealthTest : public testing::Test {
 protected:
  HealthTest() {
    for (int i = 1; i <= 3; ++i) fleet_.manager("m" + std::to_string(i));
    for (int i = 1; i <= 50; ++i) fleet_.worker("w" + std::to_string(i));
    for (fleet::Node& node : fleet_.all()) {
      for (const std::string& service : node.status.applied->services)
        node.status.services[service].healthy = true;
    }
    fleet_.report();
    service("m1", "ucarp").role = "holder";
    looked_.off.clear();
    pass(100);
  }

  fleet::ServiceStatus& service(const std::string& node, const std::string& name) {
    return fleet_[node].status.services[name];
  }

  void fail_service(const std::string& node, const std::string& name, const std::string& cause) {
    fleet::ServiceStatus& status = service(node, name);
    status.healthy = false;
    status.looked = true;
    status.cause = status.message = cause;
    if (cause != "no_majority") status.members.clear();
  }

  void mend(const std::string& node) {
    fleet_[node].status.presence = fleet::Presence::kDiscovered;
    for (auto& [name, status] : fleet_[node].status.services) {
      status.healthy = true;
      status.looked = false;
      status.cause.clear();
    }
  }

  // Time passes, and the looks renew all nodes but the silent ones.
  void pass(int64_t seconds) {
    now_ += seconds;
    for (fleet::Node& node : fleet_.all()) {
      if (looked_.sights.contains(node.id)) continue;
      for (auto& [name, status] : node.status.services) status.observed = fleet::at(now_);
    }
  }

  void silence(const std::string& node) { looked_.sights[fleet_[node].id] = {"no route", true}; }

  // Assesses the fleet, follows the incidents, and returns "verdict: summary".
  std::string verdict(bool starting = false) {
    views_ = plan::observe_members(fleet_.snapshot(), catalog_);
    const Facts facts{
        fleet_.snapshot(), catalog_, views_, looked_,  fleet::at(now_), busy_, busy_, own_, "",
        last_work_,        known_,   {},     switches_};
    report_ = assess(facts, memory_);
    known_ = known_faults(report_);
    for (const News& one : advance(memory_, report_, facts, starting))
      news_.push_back(std::string(one.type) + " " + one.message);
    return std::string(word(report_.verdict)) + ": " + report_.summary;
  }

  void watch_for(int64_t seconds) {
    for (int64_t i = 0; i < seconds; i += 5) {
      verdict();
      pass(5);
    }
  }

  // Returns the rows as "Code(Folded,Folded)".
  std::vector<std::string> rows() {
    verdict();
    std::vector<std::string> out;
    for (const Row& row : report_.rows) {
      std::string folded;
      for (const Row& one : row.folded) folded += (folded.empty() ? "(" : ",") + one.key();
      out.push_back(row.key() + folded + (folded.empty() ? "" : ")"));
    }
    return out;
  }

  catalog::Catalog catalog_ = *catalog::Catalog::read(SOURCE_DIR "/playbooks/catalog.yml");
  fleet::FleetBuilder fleet_;
  fleet::Looked looked_;
  std::set<std::string> busy_, known_;
  std::vector<Switch> switches_;
  std::vector<Problem> own_;
  std::optional<Time> last_work_;
  int64_t now_ = 0;
  std::vector<fleet::View> views_;
  Memory memory_;
  Report report_;
  std::vector<std::string> news_;
};

}  // namespace clusterctl::health
