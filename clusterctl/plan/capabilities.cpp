#include "plan/capabilities.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/vars.h"
#include "fleet/words.h"
#include "plan/drift/drift.h"

namespace clusterctl::plan {
namespace {

constexpr const char* kManagerCapability = "ucp-controller";
constexpr const char* kWorkerCapability = "service-worker";
constexpr const char* kUcpService = "ucp";

std::string first_group_with_role(const catalog::Catalog& catalog, fleet::Role role) {
  for (const std::string& name : catalog.host_group_names()) {
    if (catalog.role(name, {}) == role) return name;
  }
  return "";
}

}  // namespace

std::optional<fleet::Role> role_asked_by(const catalog::Catalog& catalog,
                                         const std::vector<std::string>& capabilities) {
  if (catalog.registry().carried(capabilities)) return fleet::Role::kWorker;
  if (contains(capabilities, kManagerCapability)) return fleet::Role::kManager;
  if (contains(capabilities, kWorkerCapability)) return fleet::Role::kWorker;
  return std::nullopt;
}

std::string placed_group(const catalog::Catalog& catalog, const fleet::NodeSpec& spec,
                         const std::vector<std::string>& requested) {
  if (!spec.host_group.empty()) return spec.host_group;
  const auto role = role_asked_by(catalog, requested.empty() ? spec.capabilities : requested);
  return role ? first_group_with_role(catalog, *role) : "";
}

std::optional<Problem> warn_of_overruled_capability(const catalog::Catalog& catalog,
                                                    const fleet::Node& node,
                                                    const SpecChange& desired) {
  const auto asked = role_asked_by(catalog, desired.capabilities);
  const fleet::Role role = catalog.role(desired.host_group, desired.capabilities);
  if (!asked || *asked == role) return std::nullopt;
  const char* capability = role == fleet::Role::kWorker ? kManagerCapability : kWorkerCapability;
  // A site's catalog may give a group this capability on purpose.
  if (contains(catalog.capabilities_for(desired.host_group, {}), capability)) return std::nullopt;
  return Problem{"capability_overruled",
                 std::format("{} has the capability {}, but its host group makes it a {}",
                             node.name, capability, fleet::word(role)),
                 std::format("give it a host group of {}s, or capabilities without {}",
                             fleet::word(*asked), capability),
                 node.name};
}

void check_ucp_is_installed(const Context& context, const fleet::Candidate& candidate,
                            const std::vector<std::string>& given, fleet::Problems& problems,
                            std::vector<Problem>& warnings) {
  if (!contains(given, kManagerCapability) || candidate.role != fleet::Role::kManager ||
      !context.catalog().service(kUcpService) || contains(candidate.services, kUcpService))
    return;
  const std::string& name = candidate.node->name;
  Json chosen =
      operator_vars(context.snapshot(), context.catalog(), *candidate.node, candidate.host_group);
  chosen.update(context.request().vars);
  const std::string provider = fleet::var_text(chosen, "scheduler_provider");
  Problem problem{"ucp_not_made",
                  std::format("{} has the capability {}, but scheduler_provider is {}, so UCP "
                              "would not be installed",
                              name, kManagerCapability, provider.empty() ? "not set" : provider),
                  "for a new cluster with UCP, run `clusterctl global set "
                  "scheduler_provider=ucp-swarm` (docs/datacenter.md)",
                  name};
  if (!provider.empty()) return warnings.push_back(std::move(problem));
  problem.hint +=
      "; for a plain swarm, `clusterctl global set scheduler_provider=swarm-mode`, or give "
      "--host-group=manager in place of the capability";
  problems.add(Code::kRefused, std::move(problem));
}

std::vector<std::string> without_idle_ucp(std::vector<std::string> capabilities,
                                          const std::vector<std::string>& services) {
  if (!contains(services, kUcpService)) std::erase(capabilities, kManagerCapability);
  return capabilities;
}

std::vector<std::string> capabilities_in(const catalog::Catalog& catalog, const fleet::Node& node,
                                         const std::string& old_group, const std::string& group,
                                         const std::vector<std::string>& requested) {
  if (!requested.empty()) return requested;
  if (old_group.empty() || old_group == group) return node.spec.capabilities;
  std::set<std::string> kept(node.spec.capabilities.begin(), node.spec.capabilities.end());
  std::erase_if(kept, [&](const std::string& word) { return catalog.registry().carried({word}); });
  for (const std::string& name : catalog.host_group_names()) {
    for (const std::string& word : catalog.capabilities_for(name, {})) kept.erase(word);
  }
  if (kept.empty()) return {};
  for (const std::string& word : catalog.capabilities_for(group, {})) kept.insert(word);
  return {kept.begin(), kept.end()};
}

std::optional<Problem> warn_of_lost_capabilities(const catalog::Catalog& catalog,
                                                 const fleet::Node& node,
                                                 const SpecChange& desired) {
  const auto after = catalog.capabilities_for(desired.host_group, desired.capabilities);
  const auto from_group = catalog.capabilities_for(node.spec.host_group, {});
  std::vector<std::string> lost = node.spec.capabilities;
  std::erase_if(lost, [&](const std::string& word) {
    return contains(after, word) || contains(from_group, word);
  });
  if (lost.empty()) return std::nullopt;
  return Problem{
      "loses_capabilities",
      std::format("{} loses {} and will have the capabilities {}", node.name,
                  join(plain_capabilities(lost), ", "), join(plain_capabilities(after), ", ")),
      "name all that it should have with --capabilities", node.name};
}

}  // namespace clusterctl::plan
