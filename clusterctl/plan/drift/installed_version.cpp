#include "plan/drift/installed_version.h"

#include <cctype>

#include "base/versions.h"
#include "fleet/conditions.h"
#include "fleet/operation.h"
#include "plan/drift/drift.h"

namespace clusterctl::plan {

bool meets_version(std::string_view installed, std::string_view wanted) {
  wanted.remove_prefix(wanted.find(':') + 1);
  return installed.starts_with(wanted) &&
         (installed.size() == wanted.size() ||
          std::isalnum(static_cast<unsigned char>(installed[wanted.size()])) == 0);
}

bool has_wanted_version(const Request& request, const fleet::Node& node) {
  // The planner has added the version's variable to those of the request.
  if (request.version.empty() || request.vars.size() > 1 || request.drain == "always") return false;
  if (node.status.lifecycle != fleet::Lifecycle::kAllocated ||
      has_condition(node.status, fleet::condition::kFailed))
    return false;
  const auto seen = node.status.services.find(request.services[0]);
  if (seen == node.status.services.end() || !seen->second.healthy) return false;
  // A program does not report the revision of its package, as in 3.4.23-4.
  const std::string package = fleet::installed_package(node, request.services[0]);
  return meets_version(seen->second.version, request.version) ||
         (!package.empty() && version_numbers(package) == version_numbers(seen->second.version) &&
          meets_version(package, request.version));
}

fleet::Applied applied_with_version(const fleet::Snapshot& snapshot,
                                    const catalog::Catalog& catalog, const Request& request,
                                    const fleet::Node& node) {
  fleet::Applied out = *node.status.applied;
  const catalog::Service* service = catalog.service(request.services[0]);
  if (!service) return out;
  out.versions[service->name] = request.version;
  // Older records have no digests, and without a fingerprint the applied variables are unknown.
  if (out.catalog.empty() || out.vars_fingerprint.empty()) return out;
  const auto now = variable_digests(snapshot, catalog, node, out.host_group);
  if (const auto digest = now.find(service->version_variable); digest != now.end())
    out.vars[digest->first] = digest->second;
  if (out.vars == now)
    out.vars_fingerprint = vars_fingerprint(snapshot, catalog, node, out.host_group);
  return out;
}

}  // namespace clusterctl::plan
