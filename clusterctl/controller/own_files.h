// Files that belong to the controller alone: its state, its tokens and its keys. Roles bring files
// of the control host to nodes. A variable that names one of these would show it there to whoever
// has set the variable. Follows links in the file system; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "controller/variable_types.h"

namespace clusterctl::controller {

// From now on check_types() refuses what leads to `places` (files, or folders with all that is in
// them) in each variable that names files of the control host.
void guard_own_files(const std::vector<fs::path>& places, VariableTypes& types);

// kInvalid "bad_value" when `value`, a path or a list of paths, leads to one of `places`.
Status check_not_own(std::string_view what, std::string_view name, const Json& value,
                     const std::vector<std::string>& places);

}  // namespace clusterctl::controller
