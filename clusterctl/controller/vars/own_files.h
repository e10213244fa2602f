// Keeps variables from naming the controller's own files: its state, tokens and keys.
// Roles copy files from the control host to nodes, so such a variable would disclose the file to
// the person who set it. The checks follow symbolic links. Any thread may call them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "controller/vars/variable_types.h"

namespace clusterctl::controller {

// Makes check_types() refuse paths into `places` (files or whole directories) in every variable
// that names files on the control host. `marked` holds those that the catalog names.
void guard_own_files(const std::vector<fs::path>& places, VariableTypes& types,
                     std::vector<std::string> marked = {});

// Fails with kInvalid "bad_value" if `value`, a path or a list of paths, leads into `places`.
Status check_not_own(std::string_view what, std::string_view name, const Json& value,
                     const std::vector<std::string>& places);

}  // namespace clusterctl::controller
