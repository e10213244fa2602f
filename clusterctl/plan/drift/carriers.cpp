#include "plan/drift/carriers.h"

#include "fleet/spec_fields.h"
#include "fleet/words.h"
#include "plan/context.h"
#include "plan/drift/drift.h"

namespace clusterctl::plan {
namespace {

bool may_carry(const Node& node) {
  return serves(node) || node.status.lifecycle == fleet::Lifecycle::kProvisioning;
}

}  // namespace

bool is_known_alike(const fleet::Node& a, const fleet::Node& b) {
  const auto &x = a.status.applied, &y = b.status.applied;
  const bool same_place =
      x && y ? x->host_group == y->host_group && x->capabilities == y->capabilities : !x && !y;
  return same_place && may_carry(a) == may_carry(b) && a.name == b.name &&
         fleet::same_but_labels(a.spec, b.spec);
}

Json known_nodes(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                 const std::set<std::string>& services) {
  Json out = Json::object();
  for (const catalog::Service& service : catalog.services()) {
    if (!services.contains(service.name)) continue;
    for (const std::string& name : service.knows) out[name] = Json::array();
  }
  if (out.empty()) return out;
  NodeList nodes;
  for (const auto& [id, node] : snapshot.nodes) {
    if (may_carry(node)) nodes.push_back(&node);
  }
  sort_by_name(nodes);
  for (const Node* node : nodes) {
    const auto& applied = node->status.applied;
    const std::string& group = applied ? applied->host_group : node->spec.host_group;
    const auto capabilities =
        catalog.capabilities_for(group, applied ? applied->capabilities : node->spec.capabilities);
    const Json vars = operator_vars(snapshot, catalog, *node, group);
    for (const auto& [name, list] : out.items()) {
      const catalog::Service* known = catalog.service(name);
      if (!known || !catalog.places(*known, group, capabilities, vars)) continue;
      list.push_back({{"name", node->name},
                      {"addr", node->spec.addr},
                      {"role", fleet::word(catalog.role(group, capabilities))}});
    }
  }
  return out;
}

std::string followed_variable(const std::string& service) {
  return service + "_(nodes)";
}

}  // namespace clusterctl::plan
