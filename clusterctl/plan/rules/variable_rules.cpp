#include "plan/rules/variable_rules.h"

#include <format>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/data_loss.h"
#include "base/strings.h"
#include "base/versions.h"
#include "fleet/vars.h"
#include "plan/rules/adopted.h"
#include "plan/rules/candidates.h"

namespace clusterctl::plan {
namespace {

// Returns the ids of the nodes that are in service in both fleets and whose variables may differ.
std::vector<std::string> nodes_with_new_variables(const fleet::Snapshot& before,
                                                  const fleet::Snapshot& after) {
  const bool all = before.globals != after.globals;
  std::vector<std::string> out;
  for (const auto& [id, node] : after.nodes) {
    const auto old = before.nodes.find(id);
    if (old == before.nodes.end() || !serves(node) || !serves(old->second)) continue;
    const fleet::NodeSpec& was = old->second.spec;
    if (all || was.vars != node.spec.vars || was.versions != node.spec.versions) out.push_back(id);
  }
  return out;
}

std::vector<Problem> broken_rules(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                                  const std::vector<std::string>& ids) {
  const Request request{};
  const Context context(snapshot, catalog, request);
  const UpdatedServices services(context);
  NodeList nodes;
  nodes.reserve(ids.size());
  for (const std::string& id : ids) nodes.push_back(&snapshot.nodes.at(id));
  sort_by_name(nodes);
  std::vector<Problem> out = check_variables(context, services, nodes).problems.list();
  for (const Node* node : nodes) {
    for (Problem& p : check_members_stay(context, services, *node)) out.push_back(std::move(p));
    for (Problem& p : check_versions_stay(context, services, *node)) out.push_back(std::move(p));
  }
  return out;
}

}  // namespace

std::vector<Problem> check_members_stay(const Context& context, const UpdatedServices& services,
                                        const Node& node) {
  std::vector<Problem> out;
  const auto after = services.after(node);
  for (const std::string& name : node.status.applied->services) {
    const catalog::Service* service = context.catalog().service(name);
    if (!service || !service->quorum_members || contains(after, name)) continue;
    out.push_back(
        {"ends_membership",
         std::format("the variables of {} would remove {}, but an update cannot remove a member",
                     node.name, name),
         with_decommission_loss(std::format(
             "restore the variables, or run `clusterctl node decommission {}`", node.name)),
         node.name});
  }
  return out;
}

std::vector<Problem> check_versions_stay(const Context& context, const UpdatedServices& services,
                                         const Node& node) {
  std::vector<Problem> out;
  for (const auto& [name, seen] : node.status.services) {
    const catalog::Service* service = context.catalog().service(name);
    if (!service || service->upgrade == "node" || !services.covers(name)) continue;
    const std::string desired = fleet::var_text(services.vars(node), service->version_variable);
    const bool newer = is_older(seen.version, desired);
    if (!newer && !is_older(desired, seen.version)) continue;
    if (!contains(services.after(node), name)) continue;
    out.push_back(
        {"version_differs",
         std::format("{} on {} is {}, and an update cannot change it to {}", name, node.name,
                     seen.version, desired),
         newer ? std::format("`clusterctl service upgrade {} --version {}` first", name, desired)
               : std::format("set {} to {}", service->version_variable, seen.version),
         node.name});
  }
  return out;
}

fleet::Findings check_variables(const Context& context, const UpdatedServices& services,
                                const NodeList& nodes) {
  std::vector<fleet::Candidate> candidates;
  for (const Node* node : nodes) {
    const fleet::Applied& applied = *node->status.applied;
    candidates.push_back(candidate_for(context, *node, applied.host_group, applied.capabilities,
                                       services.after(*node)));
    for (const std::string& name : applied.services) {
      if (!services.covers(name)) candidates.back().untouched.push_back(name);
    }
  }
  return tolerate_as_found(
      context,
      check_placement(placement_for(context, candidates, context.managers(ids_of(nodes)), nullptr),
                      fleet::Rules::kVariables));
}

std::vector<Problem> newly_broken_rules(const fleet::Snapshot& before, const fleet::Snapshot& after,
                                        const catalog::Catalog& catalog) {
  const auto ids = nodes_with_new_variables(before, after);
  if (ids.empty()) return {};
  const auto broken = broken_rules(after, catalog, ids);
  if (broken.empty()) return {};
  std::set<std::string> known;
  for (const Problem& p : broken_rules(before, catalog, ids)) known.insert(p.message);
  std::map<std::string, std::pair<const Problem*, std::set<std::string>>> by_rule;
  for (const Problem& p : broken) {
    if (known.contains(p.message)) continue;
    auto& [first, nodes] = by_rule[p.code];
    if (!first) first = &p;
    nodes.insert(p.node);
  }
  std::vector<Problem> warnings;
  for (const auto& [code, rule] : by_rule) {
    const auto& [first, nodes] = rule;
    const std::string who = nodes.size() == 1 ? first->node : std::format("{} nodes", nodes.size());
    warnings.push_back(
        {"breaks_rule",
         std::format("with these variables, {} cannot be updated: {}", who, first->message),
         first->hint, ""});
  }
  return warnings;
}

}  // namespace clusterctl::plan
