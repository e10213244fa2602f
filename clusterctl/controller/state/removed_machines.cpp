#include "controller/state/removed_machines.h"

#include <algorithm>

#include "base/json_fields.h"

namespace clusterctl::controller {

void convert(JsonFields& f, RemovedMachine& machine) {
  f.use_numbers_for_times();
  f.required("leave_digest", machine.leave_digest);
  f.required("since", machine.since);
}

void remember_removed_machine(const RemovedMachines& known, const std::string& id,
                              RemovedMachine machine, RemovedMachineChanges& out) {
  out[id] = std::move(machine);
  if (known.size() < kMaxRemovedMachines) return;
  const auto first = std::min_element(known.begin(), known.end(), [](const auto& a, const auto& b) {
    return a.second.since < b.second.since;
  });
  if (first->first != id) out[first->first] = std::nullopt;
}

void apply(const RemovedMachineChanges& changes, RemovedMachines& known) {
  for (const auto& [id, machine] : changes) {
    if (machine) {
      known[id] = *machine;
    } else {
      known.erase(id);
    }
  }
}

}  // namespace clusterctl::controller
