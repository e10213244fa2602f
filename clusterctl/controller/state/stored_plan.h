// The stored record of a plan: the desired state and the state that it was planned for.
// It holds only the nodes that the plan affects.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "plan/apply/difference.h"

namespace clusterctl::controller {

inline constexpr std::chrono::hours kPlanKept{24};
inline constexpr size_t kKeptPlans = 50;

// The state of a node when the plan was made.
struct Pin {
  std::string id;
  uint64_t generation = 0;  // 0: there was no such node
  std::string lifecycle;
  bool operator==(const Pin&) const = default;
};

struct StoredPlan {
  std::string id;
  std::string initiator;
  std::string title;
  Time created{};
  // Exactly one of `wanted` and `job` is set.
  std::optional<plan::DesiredFleet> wanted;
  Json job;                                    // a job request
  std::map<std::string, Pin> pins;             // by node name
  std::string globals;                         // digest of the global variables
  std::map<std::string, std::string> new_ids;  // of the nodes it adds, by name
  std::string confirmation;                    // It covers all steps (plan/confirmation.h).
  // The plan's secrets: final name -> temporary name under secrets/.
  std::map<std::string, std::string> secrets;
  // These are set when the plan is applied.
  std::optional<Time> applied;
  std::vector<std::string> jobs;
};

// Splits the plan into records, because one holds at most 512 KiB. The first record has everything
// except the nodes.
std::vector<Json> to_records(const StoredPlan& plan);
// Takes the records by their keys in the store. The error names the one that is damaged.
Result<StoredPlan> plan_from_records(const std::map<std::string, Json>& records);

}  // namespace clusterctl::controller
