// Reads lists of machines that are no Ansible inventories: CSV, launchpad.yaml and k0sctl.yaml.
// See docs/machine-lists.md. It reads the file and the environment and keeps no state; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "inventory/inventory.h"
#include "inventory/lists/sheet_options.h"

namespace clusterctl::inventory {

// Returns nullopt if the content is no such list. `group_map` maps the list's names of groups or
// roles to host groups. With `options`, only a sheet is such a list.
std::optional<Result<Inventory>> read_machine_list(
    const fs::path& file, const std::vector<std::string>& host_groups,
    const std::map<std::string, std::string>& group_map, const SheetOptions& options = {});

}  // namespace clusterctl::inventory
