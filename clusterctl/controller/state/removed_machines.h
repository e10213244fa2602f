// Remembers removed nodes that had joined by token, so that `cluster leave` still works on them.
// Only the machine that has the secret learns that its node is gone. The functions are pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

inline constexpr std::string_view kRemovedMachinePrefix = "departed/";
inline constexpr size_t kMaxRemovedMachines = 10'000;  // the oldest is dropped beyond this

struct RemovedMachine {
  std::string leave_digest;  // digest of its leave secret; never shown
  Time since{};
};
using RemovedMachines = std::map<std::string, RemovedMachine>;  // by the id of the removed node
using RemovedMachineChanges =
    std::map<std::string, std::optional<RemovedMachine>>;  // nullopt: remove

void convert(JsonFields& f, RemovedMachine& machine);

// Adds a machine to `out`, and drops the oldest one if there are too many.
void remember_removed_machine(const RemovedMachines& known, const std::string& id,
                              RemovedMachine machine, RemovedMachineChanges& out);
void apply(const RemovedMachineChanges& changes, RemovedMachines& known);

}  // namespace clusterctl::controller
