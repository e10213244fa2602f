#include "plan/membership/pending.h"

#include <format>
#include <set>

#include "fleet/conditions.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"
#include "plan/capabilities.h"
#include "plan/kinds.h"
#include "plan/membership/bystanders.h"
#include "plan/plan.h"

namespace clusterctl::plan {

bool waits_for_service(const catalog::Catalog& catalog, const fleet::Node& node) {
  return !is_commissioned(node) && node.spec.acceptance == fleet::Acceptance::kAccepted &&
         node.spec.allocation == fleet::Allocation::kInService &&
         !placed_group(catalog, node.spec).empty() &&
         !has_condition(node.status, fleet::condition::kReplaced);
}

std::optional<std::string> why_pending(const fleet::Snapshot& snapshot,
                                       const catalog::Catalog& catalog, const fleet::Node& node) {
  if (!waits_for_service(catalog, node)) return std::nullopt;
  Request request;
  request.kind = kind_name::kCommission;
  request.nodes = {node.id};
  const auto plan = make_plan(snapshot, catalog, request);
  if (plan) return std::nullopt;
  const Error& error = plan.error();
  if (error.problems.empty()) return error.message;
  const std::string& first = error.problems.front().message;
  const size_t more = error.problems.size() - 1;
  return more == 0 ? first : std::format("{} (and {} more)", first, more);
}

namespace {

// A variable that names its own node matters to no other one.
void note_texts(const Json& vars, std::set<std::string>& out, const fleet::Node* own = nullptr) {
  for (const auto& [name, value] : vars.items()) {
    if (!value.is_string() || (own && (value == own->name || value == own->spec.addr))) continue;
    out.insert(value.get<std::string>());
    out.insert(canonical_addr(value.get<std::string>()));
  }
}

}  // namespace

// Rules look at nodes that are, or may be, members, and at those that a variable names.
PendingReasons::PendingReasons(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog)
    : catalog_(catalog), relevant_(snapshot) {
  std::set<std::string> named;
  note_texts(snapshot.globals, named);
  for (const auto& [id, node] : snapshot.nodes) note_texts(node.spec.vars, named, &node);
  const std::set<std::string> idle = bystanders(snapshot, catalog);
  for (const auto& [id, node] : snapshot.nodes) {
    if ((!is_commissioned(node) || idle.count(id)) && !owes_cleanup(node.status) &&
        !named.count(node.name) && !named.count(canonical_addr(node.spec.addr)))
      relevant_.nodes.erase(id);
  }
}

std::optional<std::string> PendingReasons::of(const fleet::Node& node) {
  if (!waits_for_service(catalog_, node)) return std::nullopt;
  const bool added = !relevant_.nodes.count(node.id);
  if (added) relevant_.nodes.put(node.id, node);
  auto reason = why_pending(relevant_, catalog_, node);
  if (added) relevant_.nodes.erase(node.id);
  return reason;
}

std::string pending_key(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog) {
  std::string key;
  for (const auto& [id, node] : snapshot.nodes) {
    if (!is_commissioned(node) || role_of(catalog, node) != fleet::Role::kManager) continue;
    key += std::format("{} {} {} {};", id, word(node.status.lifecycle), word(node.status.presence),
                       node.status.applied.has_value());
    for (const auto& [name, status] : node.status.services) {
      key += std::format("{} {}", name, status.healthy);
      for (const fleet::Member& m : status.members)
        key += std::format(" {} {} {}", m.id, m.role, m.reachable);
      key += ';';
    }
  }
  return key;
}

}  // namespace clusterctl::plan
