// The kinds of job as one table (kinds.cpp): how each is planned, what its request may hold, and
// what it does to its nodes. Code that treats kinds differently reads a column of the table and
// compares no names, so that a new kind is a new row. Pure; any thread.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/lifecycle.h"
#include "plan/plan.h"

namespace clusterctl::plan {

class Context;

// Names of the kinds that other code creates jobs of. Any other kind is named only in its row.
namespace kind_name {
inline constexpr const char* kCommission = "commission";
inline constexpr const char* kDecommission = "decommission";
inline constexpr const char* kVerify = "verify";
inline constexpr const char* kDrain = "drain";
inline constexpr const char* kActivate = "activate";
inline constexpr const char* kUpdate = "update";
inline constexpr const char* kPause = "pause";
inline constexpr const char* kPromote = "promote";
inline constexpr const char* kDemote = "demote";
}  // namespace kind_name

// Fields of a request that not every kind knows.
enum class Field : uint8_t {
  kCapabilities,
  kWith,
  kTakeVars,
  kAvailability,
  kHostGroup,
  kLevel,
  kPoweredOff,
  kControllerHost,
  kMaxUnavailable,
  kMaxFailures,
  kDrain,
  kServices,
  kDeadline,
  kVars,
  kOwner,
  kUntil,
  kFor,
  kKeepOnFailure,
  kVersion,
  kForce,
  kAllowOutage
};
// The name of a field in JSON.
std::string_view field_name(Field field);
std::optional<Field> field_named(std::string_view name);

class Fields {
 public:
  constexpr Fields(std::initializer_list<Field> fields = {}) {
    for (const Field field : fields) bits_ |= 1U << static_cast<unsigned>(field);
  }
  constexpr bool has(Field field) const {
    return (bits_ >> static_cast<unsigned>(field) & 1U) != 0;
  }
  friend constexpr Fields operator|(Fields a, Fields b) {
    a.bits_ |= b.bits_;
    return a;
  }

 private:
  uint32_t bits_ = 0;
};

// The lifecycle events of a node that goes through a kind of work; every busy state has a way out.
struct NodeEvents {
  fleet::Event start, success, failure, untouched;
  std::string_view mark;  // condition of a node that was touched and not put in order; "": none
  bool by_batch = false;  // rolling work: a node begins and ends with its batch, not with the job
};

enum class Targets {
  kNodes,
  kManagers,  // all of them, whoever they are when the job begins
  kPair       // one node, and the one that takes its place
};
// Work that takes nodes out of service and back (job/maintenance.h).
enum class Stay { kNone, kEnter, kExit, kReboot };
// Work that takes workers out of use only as far as the budget goes. `force` steps over it where a
// person takes the nodes out; other kinds have rules of their own (docs/placement.md).
enum class AsksBudget { kNever, kUnlessForced, kAlways };

struct Kind {
  std::string_view name = {};
  Result<Plan> (*make)(const Context&) = nullptr;
  Fields takes = {};       // any other field is refused, except kForce and kAllowOutage
  Fields from_apply = {};  // options of a fleet plan that its jobs of this kind get
  std::optional<NodeEvents> events = {};  // none: the lifecycle of its nodes stays as it is
  // Every reason against going on with the plan, asked on what the managers have just been seen to
  // be; null: there is none.
  std::vector<Problem> (*recheck)(const Context&, const Plan&) = nullptr;
  Targets targets = Targets::kNodes;
  bool looks = false;                            // changes nothing
  bool judges = false;                           // its verdict says whether its nodes are in order
  std::optional<fleet::Availability> sets = {};  // all it does is to set this in the scheduler
  bool joins = false;                            // its nodes come into the cluster
  bool leaves = false;                           // its nodes go out of the cluster
  bool in_maintenance = false;                   // may take nodes that are in maintenance
  bool group_selects = false;                    // host_group says which nodes are meant
  bool regroups = false;  // may give named nodes another group or other capabilities
  std::optional<fleet::Role> makes = {};  // the role that its nodes get
  Stay stay = Stay::kNone;
  AsksBudget asks_budget = AsksBudget::kNever;
  std::string_view done = {};                // "nothing is DONE", where kinds share a planner
  std::string_view bad_end = "node_failed";  // why the job has failed when its nodes have
};

// Every kind, in the order in which they are listed.
std::span<const Kind> kinds();
const std::vector<std::string>& kind_names();
// The row of a kind. A name that is not in the table (a record of a newer version) gets a row that
// has no name and treats its nodes like any change.
const Kind& kind_of(std::string_view name);

// Work on commissioned nodes that may give them another group or other capabilities.
bool reassigns(const Request& request);

// True for kinds whose acceptance may change what is wanted of their nodes.
bool changes_spec(const Kind& kind);

// The state of a node while this kind of work goes on there; nullopt: its own.
std::optional<fleet::Lifecycle> busy_state(const Kind& kind);

// True for the stay of a node that is out of service only for a reboot: nobody works there.
bool is_for_reboot(const fleet::Maintenance& stay);

}  // namespace clusterctl::plan
