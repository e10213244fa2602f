#include "fleet/snapshot.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/host_name.h"
#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"

namespace clusterctl::fleet {

const Node* Snapshot::by_name(std::string_view name) const {
  for (const auto& [id, node] : nodes) {
    if (node.name == name) return &node;
  }
  return nullptr;
}

const Node* Snapshot::by_addr(std::string_view addr, std::string_view except) const {
  if (addr.empty()) return nullptr;
  const std::string wanted = canonical_addr(addr);
  for (const auto& [id, node] : nodes) {
    // Plain IPv4 has one spelling, and most addresses are that.
    const std::string& its = node.spec.addr;
    const bool plain = its.find_first_not_of("0123456789.") == std::string::npos;
    if (id != except && (plain ? its == wanted : canonical_addr(its) == wanted)) return &node;
  }
  return nullptr;
}

std::vector<const Node*> Snapshot::sorted() const {
  std::vector<const Node*> out;
  out.reserve(nodes.size());
  for (const auto& [id, node] : nodes) out.push_back(&node);
  std::sort(out.begin(), out.end(), [](const Node* a, const Node* b) { return a->name < b->name; });
  return out;
}

Result<const Node*> Snapshot::find(std::string_view id_or_name) const {
  const std::string wanted = normal_host_name(trim(id_or_name));
  if (const auto it = nodes.find(wanted); it != nodes.end()) return &it->second;
  if (const Node* node = by_name(wanted)) return node;
  std::vector<const Node*> found;
  for (const auto& [id, node] : nodes) {
    if (is_short_for(wanted, node.name)) found.push_back(&node);
  }
  if (found.empty() && wanted.size() >= 4) {
    for (auto it = nodes.lower_bound(wanted); it != nodes.end() && it->first.rfind(wanted, 0) == 0;
         ++it) {
      found.push_back(&it->second);
    }
  }
  if (found.size() == 1) return found[0];
  if (found.empty()) {
    std::vector<std::string> names;
    for (const auto& [id, node] : nodes) names.push_back(node.name);
    const std::string near = nearest(std::string_view(wanted).substr(0, 64), names);
    return fail(Code::kNotFound, "no_such_node",
                fmt::format("there is no node {}", shown(id_or_name)),
                near.empty() ? "`clusterctl node ls` lists the nodes"
                             : fmt::format("did you mean \"{}\"?", near));
  }
  std::vector<std::string> candidates;
  for (const Node* node : found) candidates.push_back(fmt::format("{} ({})", node->id, node->name));
  return fail(Code::kInvalid, "ambiguous",
              fmt::format("{} matches {} nodes", shown(id_or_name), found.size()),
              "give the whole name, or more of the id: " + join(candidates, ", "));
}

Result<const Node*> Snapshot::find_to_remove(std::string_view id_or_name) const {
  auto found = find(id_or_name);
  if (!found) return found;
  if (auto ok = check_explicitly_named(id_or_name, (*found)->name, (*found)->id); !ok)
    return fail(ok.error());
  return found;
}

}  // namespace clusterctl::fleet
