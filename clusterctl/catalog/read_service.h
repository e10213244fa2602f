// The reader of a catalog's service entry, with helpers for the other entries. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "catalog/service.h"

namespace clusterctl::catalog {

std::unexpected<Error> bad(std::string message, std::string hint = "");
// Reads a value that must be one of `choices`. The first is the default for a missing or null key.
Result<std::string> get_choice(const Json& object, std::string_view key,
                               const std::vector<std::string>& choices);

Result<Service> read_service(const std::string& name, const Json& entry);

}  // namespace clusterctl::catalog
