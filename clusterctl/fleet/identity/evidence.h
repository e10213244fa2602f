// Parses and validates the serial number, UUID and MAC addresses that a machine reports.
// Pure; any thread.
#pragma once

#include <string>

#include "base/json.h"
#include "fleet/node.h"
#include "fleet/problems.h"

namespace clusterctl::fleet {

inline constexpr size_t kMaxEvidence = 128;  // characters of a serial
inline constexpr size_t kMaxCards = 64;

// Returns true if the text is safe to store and show: short, printable and free of template syntax.
bool is_plain_evidence(std::string_view text);
// Reads "serial", "uuid" and "macs" from `machine`, and normalises the last two. Invalid values are
// added to `problems`, never dropped silently.
Identity parse_evidence(const Json& machine, const std::string& place, Problems& problems);

}  // namespace clusterctl::fleet
