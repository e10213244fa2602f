#include "plan/membership/bystanders.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/names.h"
#include "base/strings.h"
#include "fleet/identity/identity.h"
#include "fleet/words.h"
#include "plan/context.h"

namespace clusterctl::plan {
namespace {

// Returns what a commission refuses to find on two nodes.
std::vector<std::string> unique_values_of(const Node& node) {
  std::vector<std::string> out{node.name, canonical_addr(node.spec.addr)};
  if (node.status.hardware) out.push_back(fleet::usable_serial(node.status.hardware->serial));
  std::erase(out, "");
  return out;
}

bool is_plain_worker(const catalog::Catalog& catalog, const Node& node) {
  return serves(node) && role_of(catalog, node) == fleet::Role::kWorker &&
         !catalog.registry().carried(node.status.applied->capabilities) &&
         std::ranges::all_of(node.status.services,
                             [](const auto& entry) { return entry.second.members.empty(); });
}

std::string services_and_health_of(const Node& node) {
  std::string out =
      std::format("{} {}", word(node.status.presence), join(node.status.applied->services, ","));
  for (const auto& [name, status] : node.status.services)
    out += std::format(" {} {}", name, status.healthy);
  return out;
}

}  // namespace

std::set<std::string> bystanders(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog) {
  std::set<std::string> voters, claimed, kinds, out;
  for (const fleet::View& view : observe_members(snapshot, catalog)) {
    for (const fleet::SeenMember& member : view.members) voters.insert(member.node);
  }
  for (const auto& [id, node] : snapshot.nodes) {
    if (is_commissioned(node)) continue;
    for (std::string& value : unique_values_of(node)) claimed.insert(std::move(value));
  }
  const auto is_claimed = [&](const std::string& value) { return claimed.contains(value); };
  for (const auto& [id, node] : snapshot.nodes) {
    if (!is_plain_worker(catalog, node) || voters.contains(id) ||
        std::ranges::any_of(unique_values_of(node), is_claimed))
      continue;
    if (!kinds.insert(services_and_health_of(node)).second) out.insert(id);
  }
  return out;
}

}  // namespace clusterctl::plan
