// This file finds the faults that BMCs have reported, and the BMCs that could not be asked.
#include <fmt/format.h>

#include "fleet/bmcs.h"
#include "fleet/words.h"
#include "health/finders.h"

namespace clusterctl::health {

void find_hardware_faults(const Facts& facts, Findings& out) {
  if (fleet::bmcs_of(facts.fleet).machines.empty()) return;
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (!node.status.machine || !fleet::is_commissioned(node)) continue;
    for (const fleet::HardwareFault& fault : node.status.machine->faults) {
      out.push_back({code::kHardwareFault, &node,
                     fmt::format("{} {}: {}", fault.severity, fault.code, fault.text), "",
                     fault.code});
    }
  }
}

void find_failed_scans(const Facts& facts, Findings& out) {
  for (const auto& [name, bmc] : fleet::bmcs_of(facts.fleet).all) {
    if (bmc.scanned && !bmc.failure) continue;
    Finding finding{code::kScanFailed, nullptr, name + " has not been scanned yet", "", name};
    if (bmc.failure) {
      finding.message = bmc.failure->message;
      finding.advice = bmc.failure->hint;
    }
    out.push_back(std::move(finding));
  }
}

}  // namespace clusterctl::health
