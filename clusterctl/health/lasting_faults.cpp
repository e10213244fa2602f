#include "health/lasting_faults.h"

#include <algorithm>
#include <array>
#include <format>

#include "health/finders.h"
#include "plan/context.h"
#include "plan/kinds.h"

namespace clusterctl::health {
namespace {

// These only say that work or a look is due, or that work is going on.
constexpr std::array<std::string_view, 5> kEndedByWork{
    code::kNotSeen, code::kVersionsDiffer, code::kWorkloadInterrupted, fleet::condition::kDrifted,
    fleet::condition::kNeedsVerification};

// A service stays the same fault, whichever node is to blame.
std::string key_of_fault(const Finding& finding) {
  const bool of_node = finding.node && finding.code != code::kReplicasMissing;
  return std::format("{}/{}/{}", finding.code, of_node ? finding.node->id : "", finding.item);
}

void add_keys_of_faults(const std::vector<Row>& rows, std::set<std::string>& keys) {
  for (const Row& row : rows) {
    add_keys_of_faults(row.folded, keys);
    if (std::ranges::count(kEndedByWork, row.check->code) > 0) continue;
    for (const Finding& finding : row.findings) keys.insert(key_of_fault(finding));
    // The repair of its node does not show that a service runs again.
    for (const DownService& one : row.down)
      keys.insert(key_of_fault({code::kReplicasMissing, nullptr, "", "", one.name}));
  }
}

Facts without_jobs(const Facts& facts) {
  Facts out{facts.fleet, facts.catalog, facts.views, facts.looked, facts.now};
  for (const std::string& id : facts.busy) {
    const auto node = facts.fleet.nodes.find(id);
    if (node == facts.fleet.nodes.end() || !plan::serves(node->second)) continue;
    const auto& stay = node->second.status.maintenance;
    if (!stay || plan::is_for_reboot(*stay)) out.as_on_duty.insert(id);
  }
  return out;
}

}  // namespace

std::set<std::string> known_faults(const Report& report) {
  std::set<std::string> out;
  add_keys_of_faults(report.rows, out);
  add_keys_of_faults(report.notes, out);
  return out;
}

bool was_known(const Facts& facts, const Finding& finding) {
  return facts.known.contains(key_of_fault(finding));
}

void keep_known_faults(const Facts& facts, Findings (*find)(const Facts&), Findings& found) {
  if (facts.busy.empty() && facts.awaited.empty()) return;
  std::set<std::string> hidden = facts.known;
  for (const Finding& finding : found) hidden.erase(key_of_fault(finding));
  if (hidden.empty()) return;
  for (Finding& finding : find(without_jobs(facts))) {
    if (!hidden.contains(key_of_fault(finding))) continue;
    finding.kept = true;
    if (finding.node && facts.busy.contains(finding.node->id)) {
      finding.advice = "wait for the job that works on the node";
      finding.by_hand = true;
    }
    found.push_back(std::move(finding));
  }
}

bool has_usable_workloads(const Facts& facts) {
  const auto is_recent = [&](Time time) { return facts.now - time <= fleet::kManagersAge; };
  return facts.looked.workloads &&
         (is_recent(facts.looked.workloads->observed) || member_is_busy(facts) ||
          (facts.last_work && is_recent(*facts.last_work)));
}

}  // namespace clusterctl::health
