#include "plan/rules/capabilities.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/plain_names.h"
#include "base/strings.h"

namespace clusterctl::plan {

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
      fmt::format("{} loses {} and will have the capabilities {}", node.name,
                  join(plain_capabilities(lost), ", "), join(plain_capabilities(after), ", ")),
      "name all that it should have with --capabilities", node.name};
}

}  // namespace clusterctl::plan
