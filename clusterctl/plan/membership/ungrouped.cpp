#include "plan/membership/ungrouped.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/placement/host.h"
#include "fleet/vars.h"
#include "fleet/words.h"
#include "plan/capabilities.h"

namespace clusterctl::plan {
namespace {

// Returns the selected nodes that may go into service, in natural order.
NodeList uncommissioned_nodes(const Context& context, fleet::Acceptance acceptance) {
  fleet::Problems reported_by_caller;
  NodeList out = context.selected(reported_by_caller);
  std::erase_if(out, [&](const Node* node) {
    const std::string group = placed_group(context.catalog(), node->spec);
    const std::string& wanted = context.request().host_group;
    return is_commissioned(*node) || node->spec.acceptance != acceptance ||
           node->spec.allocation != fleet::Allocation::kInService ||
           has_condition(node->status, fleet::condition::kReplaced) ||
           (!group.empty() && !wanted.empty() && group != wanted);
  });
  std::ranges::sort(out, natural_less, &Node::name);
  return out;
}

// Returns the requested host group, or else the first one whose role the cluster needs next.
std::string group_to_advise(const Context& context) {
  if (!context.request().host_group.empty()) return context.request().host_group;
  for (const std::string& name : context.catalog().host_group_names()) {
    if (context.catalog().host_group(name)->manager == context.managers().empty()) return name;
  }
  return "GROUP";
}

// Keeps as many nodes as bring the managers to the next odd number, and to three at first. Returns
// what the operator must know beyond the command.
std::string keep_managers(const Context& context, const std::string& group, NodeList& nodes) {
  const Json vars = effective_vars(context.snapshot(), context.catalog(), *nodes[0], group,
                                   context.request().vars);
  const bool shared = !fleet::var_text(vars, "service_vip").empty() ||
                      fleet::var_text(vars, "vip_provider") == "external";
  const size_t serving = context.managers().size();
  const size_t wanted = serving == 0 ? 3 : 1 + serving % 2;
  const bool several = serving + nodes.size() > 1;
  nodes.resize(shared && nodes.size() >= wanted ? wanted : 1);
  if (shared || !several) return "";
  return "; several managers first need `clusterctl global set service_vip=ADDRESS`";
}

std::string commission_advice(const Context& context, NodeList nodes) {
  const std::string group = group_to_advise(context);
  const std::string all = std::format("{} {} no host group yet", name_ranges_text(names_of(nodes)),
                                      nodes.size() == 1 ? "has" : "have");
  const auto* known = context.catalog().host_group(group);
  const std::string more = known && known->manager ? keep_managers(context, group, nodes) : "";
  const bool own = std::ranges::any_of(nodes, [&](const Node* node) {
    return match_own_host(context.snapshot().own_host, *node) == fleet::OwnHostMatch::kAddress;
  });
  return std::format("{}: `clusterctl node commission {} --host-group={}{}`{}", all,
                     name_arguments(names_of(nodes)), plain_name(NameOf::kHostGroup, group),
                     own ? " --controller-host" : "", more);
}

}  // namespace

std::string hint_for_empty_commission(const Context& context) {
  const NodeList accepted = uncommissioned_nodes(context, fleet::Acceptance::kAccepted);
  if (!accepted.empty()) return commission_advice(context, accepted);
  const NodeList pending = uncommissioned_nodes(context, fleet::Acceptance::kPending);
  if (!pending.empty()) {
    return std::format(
        "{} {} for acceptance: run `clusterctl node accept {}`, then this command again",
        name_ranges_text(names_of(pending)), pending.size() == 1 ? "waits" : "wait",
        name_arguments(names_of(pending)));
  }
  return "`clusterctl node ls` shows the nodes; name them to put them into a group: "
         "`clusterctl node commission NAME --host-group=GROUP`";
}

}  // namespace clusterctl::plan
