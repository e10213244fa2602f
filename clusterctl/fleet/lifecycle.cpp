#include "fleet/lifecycle.h"

#include <format>

#include "base/data_loss.h"
#include "fleet/conditions.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

using enum Lifecycle;

// Returns a hint with the commands that are possible in the node's state.
std::string next_step_hint(const Node& node, Event event) {
  const std::string& n = node.name;
  if (event == Event::kDecommission && !is_commissioned(node)) {
    return std::format(
        "there is nothing to take out of service: `clusterctl node rm {0}` removes its record, "
        "`clusterctl node commission {0}` puts it into service",
        n);
  }
  if (event == Event::kMaintain && node.status.lifecycle == kCancelled) {
    return with_decommission_loss(std::format(
        "`clusterctl node decommission {0}` finishes the removal; then run `clusterctl node "
        "commission {0}`",
        n));
  }
  switch (node.status.lifecycle) {
    case kUnallocated:
    case kDecommissioned:
      return std::format("`clusterctl node commission {}` puts it into service", n);
    case kProvisioning:
      return std::format("`clusterctl node commission {}` finishes it", n);
    case kAllocated:
      return std::format(
          "`clusterctl node update {}` applies changed variables, and with --host-group it changes "
          "the node's group",
          n);
    case kMaintenance:
      return std::format("`clusterctl node {} {}` puts it back into service",
                         node.status.maintenance ? "maintenance exit" : "update", n);
    case kCancelled:
      return with_decommission_loss(
          std::format("`clusterctl node decommission {0}` again; if it will never answer: "
                      "`clusterctl node decommission {0} --force --i-have-powered-it-off`",
                      n));
  }
  return "";
}

// Explains why the node's state does not allow the event.
std::string why_not(const Node& node, Event event) {
  const Lifecycle state = node.status.lifecycle;
  if (event != Event::kCommission && event != Event::kMaintain && event != Event::kDecommission)
    return std::format("that does not allow the event \"{}\"", event_name(event));
  if (!is_commissioned(node)) return "it is not in the cluster";
  if (state == kProvisioning) return "its commission has not finished";
  return state == kCancelled ? "its decommission has not finished" : "it is already commissioned";
}

}  // namespace

const std::vector<Transition>& transitions() {
  static const std::vector<Transition> kTable{
      {kUnallocated, Event::kCommission, kProvisioning, false},
      {kDecommissioned, Event::kCommission, kProvisioning, false},
      {kProvisioning, Event::kCommission, kProvisioning,
       false},  // left over from an interrupted job
      {kProvisioning, Event::kCommissioned, kAllocated, false},
      {kProvisioning, Event::kCommissionFailed, kUnallocated, false},

      {kAllocated, Event::kMaintain, kMaintenance, false},
      {kMaintenance, Event::kMaintain, kMaintenance, false},  // resume
      {kMaintenance, Event::kMaintained, kAllocated, false},
      {kMaintenance, Event::kMaintenanceFailed, kMaintenance, false},
      {kMaintenance, Event::kMaintenanceUntouched, kAllocated, false},

      {kAllocated, Event::kDecommission, kCancelled, false},
      {kMaintenance, Event::kDecommission, kCancelled, false},
      {kProvisioning, Event::kDecommission, kCancelled,
       false},                                                // left over from an interrupted job
      {kCancelled, Event::kDecommission, kCancelled, false},  // retry
      // After an aborted commission whose cleanup failed, the node may still be a member.
      {kUnallocated, Event::kDecommission, kCancelled, false, true},
      {kCancelled, Event::kDecommissioned, kDecommissioned, false},
      {kCancelled, Event::kDecommissionFailed, kCancelled, false},
      {kCancelled, Event::kDecommissionUntouched, kCancelled, true},
  };
  return kTable;
}

std::string_view event_name(Event event) {
  switch (event) {
    case Event::kCommission:
      return "commission";
    case Event::kCommissioned:
      return "commissioned";
    case Event::kCommissionFailed:
      return "commission failed";
    case Event::kMaintain:
      return "maintenance";
    case Event::kMaintained:
      return "maintained";
    case Event::kMaintenanceFailed:
      return "maintenance failed";
    case Event::kMaintenanceUntouched:
      return "maintenance untouched";
    case Event::kDecommission:
      return "decommission";
    case Event::kDecommissioned:
      return "decommissioned";
    case Event::kDecommissionFailed:
      return "decommission failed";
    case Event::kDecommissionUntouched:
      return "decommission untouched";
  }
  return "?";
}

Result<Lifecycle> next(const Node& node, Event event) {
  const NodeStatus& status = node.status;
  for (const Transition& t : transitions()) {
    if (t.from != status.lifecycle || t.event != event) continue;
    if (t.only_if_unclean && !owes_cleanup(status)) continue;
    if (!t.to_previous) return t.to;
    // If an earlier attempt removed part of the node, it cannot return to its previous state.
    for (const Condition& c : status.conditions) {
      if (c.type == condition::kNotCleaned) return t.to;
    }
    return status.previous.value_or(t.to);
  }
  return fail(Code::kConflict, "transition",
              std::format("{} is {}: {}", node.name, word(status.lifecycle), why_not(node, event)),
              next_step_hint(node, event));
}

}  // namespace clusterctl::fleet
