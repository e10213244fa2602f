// Looks at the addresses of a discovery with the controller's key.
// It changes no machine and no record, and takes seconds to minutes. Any thread.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "controller/nodes/discovery_request.h"
#include "controller/state/settings.h"
#include "fleet/identity/found.h"

namespace clusterctl::controller {

// This holds the findings at one address.
struct Sight {
  enum class Kind { kSilent, kFailed, kKnown, kDescribed };
  Kind kind = Kind::kSilent;
  fleet::FoundMachine machine;  // Its hardware is known if it is kDescribed.
  bool has_python = false, has_spare_disk = false;
  std::string node;  // the name of the node at this address, if no login was tried
  Error error;       // for kFailed
};

std::vector<Sight> scan_contacts(const std::vector<Contact>& contacts, const Settings& settings,
                                 const fleet::Snapshot& fleet, const std::stop_token& stop);

}  // namespace clusterctl::controller
