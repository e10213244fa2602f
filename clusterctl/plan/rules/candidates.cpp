#include "plan/rules/candidates.h"

#include "base/numbers.h"

namespace clusterctl::plan {
namespace {

// Returns the port in `variable`: `fallback` if it is unset, 0 if it is invalid.
int port_of(const Json& vars, const std::string& variable, int fallback) {
  const auto it = vars.find(variable);
  if (variable.empty() || it == vars.end() || it->is_null()) return fallback;
  const int64_t port = whole_number_of(*it).value_or(0);
  return port >= 1 && port <= 65535 ? static_cast<int>(port) : 0;
}

}  // namespace

void add_catalog_facts(const catalog::Catalog& catalog, fleet::Candidate& c) {
  for (const std::string& name : c.services) {
    const catalog::Service& s = *catalog.service(name);
    for (const std::string& need : catalog.needs_of(s, c.vars)) c.needs.emplace_back(name, need);
    for (const std::string& other : s.forbids) c.forbids.emplace_back(name, other);
    for (const catalog::Port& p : s.ports) {
      if (!p.role || *p.role == c.role)
        c.ports.push_back({name, p.variable, port_of(c.vars, p.variable, p.port)});
    }
    if (!s.version_variable.empty())
      c.version_variables.push_back(
          {name, s.version_variable, s.version_required, s.version_whole});
    for (const auto& [other, since] : s.least) c.least.push_back({name, other, since});
    for (auto [other, row] : s.limits)
      c.limits.push_back({name, other, row["from"], row["below"], row["because"]});
    if (s.needs_tasks) c.needing_tasks.push_back(name);
    c.memory_mb += s.memory.of(c.role);
  }
  if (catalog.registry().carried(c.capabilities)) {
    if (const catalog::Service* registry = catalog.registry_for(c.vars))
      c.registry_unmet = catalog.unmet(*registry, c.vars);
  }
  for (const auto& [name, version] : c.node->spec.versions) {
    const catalog::Service* s = catalog.service(name);
    if (!s || s->version_variable.empty()) c.unknown_services.push_back(name);
  }
}

fleet::Candidate candidate_for(const Context& context, const Node& node, const std::string& group,
                               std::vector<std::string> capabilities,
                               std::vector<std::string> services) {
  const catalog::Catalog& catalog = context.catalog();
  const auto* known = catalog.host_group(group);
  fleet::Candidate c;
  c.node = &node;
  c.host_group = group;
  c.role = catalog.role(group, capabilities);
  c.group_manages = known && known->manager;
  c.vars = effective_vars(context.snapshot(), catalog, node, group, context.request().vars);
  c.capabilities = std::move(capabilities);
  c.services = std::move(services);
  add_catalog_facts(catalog, c);
  return c;
}

fleet::Placement placement_for(const Context& context,
                               const std::vector<fleet::Candidate>& candidates,
                               const NodeList& staying, const Node* peer) {
  const catalog::Catalog& catalog = context.catalog();
  fleet::Placement placement{&context.snapshot(), candidates, staying, peer};
  placement.own_host_allowed = context.request().controller_host;
  placement.registry = catalog.registry();
  for (const catalog::Service* s : catalog.registry_services())
    placement.registry_services.push_back(s->name);
  const catalog::Service* registry =
      candidates.empty() ? nullptr : catalog.registry_for(candidates[0].vars);
  placement.registry_votes = !registry || registry->quorum_members;
  placement.choices = catalog.choices();
  for (const catalog::Service& s : catalog.services()) {
    if (s.address == catalog::kManagersAddress) placement.vip_services.insert(s.name);
    if (s.quorum_members || s.upgrade == "cluster-then-workers")
      placement.managed_services.insert(s.name);
  }
  std::set<std::string> targets;
  for (const fleet::Candidate& c : candidates) targets.insert(c.node->id);
  for (const Node* node : context.commissioned(targets)) {
    if (!node->status.applied) continue;
    const bool matters = placement.registry.carried(node->status.applied->capabilities) ||
                         role_of(catalog, *node) == fleet::Role::kManager;
    if (matters) {
      placement.existing.push_back({node, effective_vars(context.snapshot(), catalog, *node,
                                                         node->status.applied->host_group)});
    }
  }
  return placement;
}

}  // namespace clusterctl::plan
