// This file finds what BMCs have reported about nodes, and the BMCs that could not be asked.
#include <format>

#include "base/digest.h"
#include "fleet/power/bmcs.h"
#include "fleet/power/machine_index.h"
#include "fleet/words.h"
#include "health/finders.h"
#include "plan/power/power.h"

namespace clusterctl::health {

void find_hardware_faults(const Facts& facts, Findings& out) {
  if (fleet::bmcs_of(facts.fleet).machines.empty()) return;
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (!node.status.machine || !fleet::is_commissioned(node)) continue;
    // Only nodes with the same faults share a row, so that its text is true of each of them.
    std::string all;
    for (const fleet::HardwareFault& fault : node.status.machine->faults)
      all += fault.code + fault.text;
    const std::string subject = sha256_hex(all).substr(0, 12);
    for (const fleet::HardwareFault& fault : node.status.machine->faults) {
      out.push_back({code::kHardwareFault, &node,
                     std::format("{} {}: {}", fault.severity, fault.code, fault.text), subject,
                     fault.code});
    }
  }
}

void find_machines_off(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (!plan::is_known_off(node) || !is_on_duty(facts, node)) continue;
    out.push_back({.code = code::kPoweredOff,
                   .node = &node,
                   .message = node.status.machine->bmc + " has read the power as off",
                   .since = node.status.machine->seen});
  }
}

void find_doubtful_machines(const Facts& facts, Findings& out) {
  if (fleet::bmcs_of(facts.fleet).machines.empty()) return;
  const fleet::MachineIndex machines(facts.fleet);
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (node.status.machine) continue;
    if (std::string doubt = machines.of(node).doubt; !doubt.empty())
      out.push_back({code::kMachineInDoubt, &node, std::move(doubt), node.name});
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
