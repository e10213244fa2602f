// Lists the fields that differ between two specs or two sets of variables, sorted by name.
// Internal to this room; pure.
#pragma once

#include <string>
#include <vector>

#include "plan/apply/difference.h"

namespace clusterctl::plan {

std::vector<FieldChange> changed_fields(const fleet::NodeSpec& from, const fleet::NodeSpec& to);
std::vector<FieldChange> changed_vars(const Json& from, const Json& to);

}  // namespace clusterctl::plan
