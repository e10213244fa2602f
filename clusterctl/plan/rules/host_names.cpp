#include "plan/rules/host_names.h"

#include <format>
#include <set>

#include "base/names.h"
#include "base/strings.h"
#include "plan/context.h"

namespace clusterctl::plan {
namespace {

constexpr std::string_view kRole = "base", kVariable = "base_set_host_name";

// Ids of the nodes on which the plan converges the role that sets the host name.
std::set<std::string> with_role(const Plan& plan) {
  std::set<std::string> out;
  for (const Stage& stage : plan.stages) {
    const std::vector<std::string>& only = stage.vars.only_services;
    if (!converges(stage) || !(only.empty() || contains(only, kRole))) continue;
    for (const std::string& id : stage.nodes) {
      const auto services = stage.services.find(id);
      if (services != stage.services.end() && contains(services->second, kRole)) out.insert(id);
    }
  }
  // Batches that are planned later will run the same role.
  if (!out.empty()) out.insert(plan.work.later.begin(), plan.work.later.end());
  return out;
}

bool is_switched_off(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                     const Request& request, const Plan& plan, const Node& node) {
  const auto change = plan.work.changes.find(node.id);
  const std::string& group = change != plan.work.changes.end() ? change->second.host_group
                             : node.status.applied             ? node.status.applied->host_group
                                                               : node.spec.host_group;
  const Json vars = effective_vars(snapshot, catalog, node, group, request.vars);
  const auto value = vars.find(kVariable);
  return value != vars.end() ? *value == false : node.status.adopted.has_value();
}

}  // namespace

std::optional<Problem> warn_of_renames(const fleet::Snapshot& snapshot,
                                       const catalog::Catalog& catalog, const Request& request,
                                       const Plan& plan) {
  NodeList renamed;
  const std::set<std::string> converged = with_role(plan);
  for (const std::string& id : plan.targets) {
    const auto it = snapshot.nodes.find(id);
    if (it == snapshot.nodes.end() || !it->second.status.hardware || !converged.contains(id))
      continue;
    const Node& node = it->second;
    const std::string& now = node.status.hardware->host_name;
    if (now.empty() || now == node.name || is_ip(node.name)) continue;
    if (!is_switched_off(snapshot, catalog, request, plan, node)) renamed.push_back(&node);
  }
  if (renamed.empty()) return std::nullopt;
  const Node& first = *renamed[0];
  const bool one = renamed.size() == 1;
  return Problem{"renamed",
                 one ? std::format("the machine is called {} and gets the host name {}",
                                   one_line(first.status.hardware->host_name), first.name)
                     : std::format("{} machines get the names of their nodes as host names: {}",
                                   renamed.size(), some_names(renamed)),
                 std::format("set {}=false to keep the current host names", kVariable),
                 one ? first.name : ""};
}

}  // namespace clusterctl::plan
