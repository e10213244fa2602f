// Refuses plans that would change a node whose identity is in doubt.
#include <fmt/format.h>

#include "base/time.h"
#include "fleet/recognize.h"
#include "plan/context.h"
#include "plan/kinds.h"

namespace clusterctl::plan {

Status check_identity(const fleet::Snapshot& snapshot, const Request& request, Plan& plan) {
  fleet::Problems problems;
  const Kind& kind = kind_of(request.kind);
  const bool changes_machines = !kind.read_only && !(request.force && request.powered_off);
  for (const std::string& id : plan.targets) {
    auto block = fleet::identity_block(snapshot.nodes.at(id), kind.leaves);
    if (block && kind.leaves) block->lifted_by = {"force", "powered_off"};
    if (block && changes_machines) problems.add(Code::kConflict, *block);
  }
  if (!problems.empty()) return problems.refuse("nothing is changed");
  if (snapshot.isolated_since) {
    plan.warnings.push_back(
        {"CONTROLLER_ISOLATED",
         fmt::format("most nodes have not answered since {}: their presence may be out of date",
                     format_time(*snapshot.isolated_since)),
         "check the controller's own network first", ""});
  }
  return {};
}

}  // namespace clusterctl::plan
