// This function checks the settings of a BMC that a request gives. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "fleet/power/bmcs.h"

namespace clusterctl::fleet {

struct BmcSettings {
  Bmc bmc;
  std::optional<std::string> password;  // Without one, the stored password stays.
};

// Applies `body` to the BMC `before`, or makes a new one if that is null. Another connection needs
// the password again, so that nobody can send the stored one to a host of their choice. No message
// repeats the password or the URL, which may hold one.
Result<BmcSettings> read_bmc_settings(const Json& body, const Bmc* before);

}  // namespace clusterctl::fleet
