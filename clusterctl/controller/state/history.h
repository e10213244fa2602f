// The history of each node: its transitions, conditions, spec changes and job results.
// Entries are derived from each Change and written in the same commit. Their number per node is
// limited, and they are removed with the node. The functions are pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "base/shared_map.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

struct Change;
struct State;

struct HistoryEntry {
  uint64_t number = 0;  // counts per node; the writer sets it and the time
  Time time{};
  std::string node;  // id
  std::string type;  // the event's type, or "job"
  std::string message;
  std::string job;     // id, or empty
  std::string by;      // the author ("uid:0", "token", …) or the job's initiator
  std::string reason;  // the reason given for the change or job, or empty
};
Json to_json(const HistoryEntry& entry);  // for the API: without node and number
void convert(JsonFields& f, HistoryEntry& entry);

using NodeHistory = std::vector<HistoryEntry>;  // oldest first
using Histories = SharedMap<NodeHistory>;       // by node id

inline constexpr size_t kHistoryKept = 100;                 // entries of one node
inline constexpr std::chrono::hours kHistoryAge{24 * 365};  // enforced when an entry is added

// Returns "history/<node id>/<10 digits>".
std::string history_key(const std::string& node, uint64_t number);

// Returns the history entries for `change` and its events. Presence and Pending are left out,
// because they may change every minute.
std::vector<HistoryEntry> history_of(const State& before, const Change& change);

// Sets the number and time of the new entries. Returns the keys of the entries that they displace.
std::vector<std::string> number_history(const Histories& histories,
                                        std::vector<HistoryEntry>& added, Time now);
// Adds numbered entries, and drops the displaced ones and those of removed nodes.
void add_history(Histories& histories, const std::vector<HistoryEntry>& added,
                 const std::set<std::string>& removed_nodes);

}  // namespace clusterctl::controller
