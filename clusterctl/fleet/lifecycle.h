// The lifecycle of a node, as a table of transitions between states.
// Pure; any thread.
//
// Every busy state has an exit: Provisioning by another commission or a decommission; Maintenance
// by resume, exit or decommission; Cancelled by another decommission, forced if necessary.
#pragma once

#include <string_view>
#include <vector>

#include "base/error.h"
#include "fleet/node.h"

namespace clusterctl::fleet {

enum class Event {
  kCommission,             // a commission job took the node
  kCommissioned,           // verified
  kCommissionFailed,       // the caller sets Dirty if the cleanup failed too
  kMaintain,               // update, upgrade, promote, demote, maintenance
  kMaintained,             // verified
  kMaintenanceFailed,      // stays a member; the caller sets Failed
  kMaintenanceUntouched,   // failed before anything had changed
  kDecommission,           // a decommission job took the node
  kDecommissioned,         // verified, or removed by force
  kDecommissionFailed,     // the caller sets NotCleaned
  kDecommissionUntouched,  // ended before anything had changed (e.g. quorum_lost)
};

struct Transition {
  Lifecycle from;
  Event event;
  Lifecycle to;
  bool to_previous;              // return to status.previous if it is set, instead of `to`
  bool only_if_unclean = false;  // applies only if the node needs a cleanup (conditions.h)
};

const std::vector<Transition>& transitions();
std::string_view event_name(Event event);

// Returns the state after `event`, or kConflict "transition" with the commands that are possible.
Result<Lifecycle> next(const Node& node, Event event);

}  // namespace clusterctl::fleet
