// Asks Ansible whether it can load the site's own steps, without running them. Any thread.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "daemon/config.h"

namespace clusterctl::daemon {

// Says why the file of this stage cannot be loaded. It returns nothing if the site has no such
// file, or if Ansible does not answer.
using SiteCheck = std::function<std::optional<Problem>(std::string_view stage)>;

// The check remembers a success until a file of the site changes. It remembers no failure, because
// installing a collection may mend that.
SiteCheck make_site_check(const DaemonConfig& config);

// Returns true if the folder has a file for this stage, even one that cannot be read.
bool has_steps_in(const fs::path& site, std::string_view stage);

}  // namespace clusterctl::daemon
