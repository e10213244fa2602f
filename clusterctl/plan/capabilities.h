// Decides how capabilities and host groups go together.
// It places a node that has no group, and says which capabilities a node keeps in a new one.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns the role that these capabilities ask for, if any. The registry's ask for a worker, then
// ucp-controller for a manager, then service-worker for a worker.
std::optional<fleet::Role> role_asked_by(const catalog::Catalog& catalog,
                                         const std::vector<std::string>& capabilities);

// Returns the spec's host group. Without one, it returns the catalog's first group with the role
// that the capabilities ask for, or "". `requested` capabilities take the place of the spec's.
std::string placed_group(const catalog::Catalog& catalog, const fleet::NodeSpec& spec,
                         const std::vector<std::string>& requested = {});

// Returns a warning if the host group overrules the role that the capabilities ask for.
std::optional<Problem> warn_of_overruled_capability(const catalog::Catalog& catalog,
                                                    const fleet::Node& node,
                                                    const SpecChange& desired);

// Refuses a manager that was `given` ucp-controller and would get no UCP. It only warns if the
// operator has chosen another scheduler.
void check_ucp_is_installed(const Context& context, const fleet::Candidate& candidate,
                            const std::vector<std::string>& given, fleet::Problems& problems,
                            std::vector<Problem>& warnings);

// Returns the capabilities without ucp-controller, unless these services include UCP.
std::vector<std::string> without_idle_ucp(std::vector<std::string> capabilities,
                                          const std::vector<std::string>& services);

// Returns the capabilities for the spec of a node that gets `group`. Requested ones win. Otherwise
// a node that changes its group gets that group's, and keeps those that belong to no group and not
// to the registry. An empty list means the group's defaults.
std::vector<std::string> capabilities_in(const catalog::Catalog& catalog, const fleet::Node& node,
                                         const std::string& old_group, const std::string& group,
                                         const std::vector<std::string>& requested);

// Returns a warning if the node loses a capability that it does not just have from its old group.
std::optional<Problem> warn_of_lost_capabilities(const catalog::Catalog& catalog,
                                                 const fleet::Node& node,
                                                 const SpecChange& desired);

}  // namespace clusterctl::plan
