// Variables of a node, low to high: catalog defaults < globals < host group < node < request.
// Shallow: a later value replaces an earlier one.
#include <algorithm>

#include "base/digest.h"
#include "fleet/backup/backups.h"
#include "plan/capabilities.h"
#include "plan/drift/drift.h"
#include "plan/plan.h"

namespace clusterctl::plan {
namespace {

void overlay(Json& under, const Json& over) {
  if (!over.is_object()) return;
  for (const auto& [name, value] : over.items()) under[name] = value;
}

}  // namespace

Json operator_vars(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                   const fleet::Node& node, std::string_view host_group) {
  Json vars = Json::object();
  overlay(vars, snapshot.globals);
  if (const catalog::HostGroup* group = catalog.host_group(host_group)) overlay(vars, group->vars);
  overlay(vars, node.spec.vars);
  for (const char* name : fleet::kBackupKeyVariables) vars.erase(name);
  for (const auto& [name, version] : node.spec.versions) {
    const catalog::Service* service = catalog.service(name);
    if (service && !service->version_variable.empty()) vars[service->version_variable] = version;
  }
  return vars;
}

Json effective_vars(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                    const fleet::Node& node, std::string_view host_group,
                    const Json& request_vars) {
  Json vars = catalog.defaults().is_object() ? catalog.defaults() : Json::object();
  overlay(vars, operator_vars(snapshot, catalog, node, host_group));
  overlay(vars, request_vars);
  return vars;
}

std::string vars_fingerprint(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                             const fleet::Node& node, std::string_view host_group) {
  return sha256_hex(dump_json(operator_vars(snapshot, catalog, node, host_group)) + "\n" +
                    catalog.version());
}

std::optional<fleet::Role> role_of(const catalog::Catalog& catalog, const fleet::Node& node) {
  const std::string& group =
      node.status.applied ? node.status.applied->host_group : node.spec.host_group;
  if (group.empty()) return role_asked_by(catalog, node.spec.capabilities);
  const auto& given =
      node.status.applied ? node.status.applied->capabilities : node.spec.capabilities;
  if (!given.empty()) return catalog.role(group, given);  // without a copy for each node
  return catalog.role(group, catalog.capabilities_for(group, given));
}

std::vector<fleet::View> observe_members(const fleet::Snapshot& snapshot,
                                         const catalog::Catalog& catalog) {
  std::vector<fleet::View> out;
  for (const std::string& service : catalog.quorum_services()) {
    // A service selected by a capability has members on any node; the others only on managers.
    const bool by_capability = catalog.service(service)->members_by_capability();
    out.push_back(fleet::observe(snapshot, service, [&](const fleet::Node& node) {
      return by_capability || role_of(catalog, node) == fleet::Role::kManager;
    }));
  }
  return out;
}

}  // namespace clusterctl::plan
