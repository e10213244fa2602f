// A failure domain is a set of machines that may fail together, such as the blades of a chassis.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"
#include "fleet/node.h"

namespace clusterctl::fleet {

inline constexpr const char* kFailureDomainLabel = "failure_domain";

struct FailureDomain {
  std::string name;
  std::string_view source;    // "label", "scan" or "dmi"
  std::string chassis, slot;  // They are also set if a label names the domain.
  bool is_labelled() const { return source == "label"; }
  // Returns the form to compare, since BMC and firmware may differ in case.
  std::string key() const;
};

// Takes the node's label, else the chassis serial of a scan, else that of its DMI table.
// Placeholders do not count. A node without a domain fails alone, as far as anybody knows.
std::optional<FailureDomain> failure_domain(const Node& node);
// Returns the key of the node's domain, or "".
std::string domain_key(const Node& node);

Json to_json(const FailureDomain& domain);

}  // namespace clusterctl::fleet
