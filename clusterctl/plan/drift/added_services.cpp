#include "plan/drift/added_services.h"

#include <algorithm>
#include <set>

#include "base/strings.h"
#include "plan/drift/drift.h"
#include "plan/drift/reloads.h"

namespace clusterctl::plan {
namespace {

bool is_applied_anywhere(const fleet::Snapshot& snapshot, const std::string& service) {
  return std::ranges::any_of(snapshot.nodes, [&](const auto& entry) {
    const auto& applied = entry.second.status.applied;
    return applied && contains(applied->services, service);
  });
}

// Returns true if the catalog reads the variable to decide where a service runs.
bool selects_a_service(const catalog::Catalog& catalog, const std::string& variable) {
  const auto reads_it = [&](const catalog::Place& place) { return place.when.contains(variable); };
  return std::ranges::any_of(catalog.services(), [&](const catalog::Service& service) {
    return service.when.contains(variable) || std::ranges::any_of(service.on, reads_it);
  });
}

}  // namespace

std::vector<std::string> desired_services(const catalog::Catalog& catalog, const fleet::Node& node,
                                          const Json& vars) {
  const fleet::Applied& applied = *node.status.applied;
  auto capabilities = catalog.capabilities_for(applied.host_group, applied.capabilities);
  auto out = catalog.services_for(applied.host_group, capabilities, vars);
  // Before 2.0.0, service-worker brought no volplugin. A node that was set up so stays without it.
  const catalog::Service* driver = catalog.service("volplugin");
  if (!driver || contains(applied.services, driver->name) ||
      !applied.vars.contains(driver->version_variable))
    return out;
  std::erase(capabilities, "service-worker");
  if (!catalog.places(*driver, applied.host_group, capabilities, vars))
    std::erase(out, driver->name);
  return out;
}

std::vector<std::string> services_to_found(const fleet::Snapshot& snapshot,
                                           const catalog::Catalog& catalog, const Stage& stage) {
  const auto is_applied = [](const auto& entry) { return entry.second.status.applied.has_value(); };
  if (!converges(stage) || !stage.vars.initiator.empty() ||
      std::ranges::none_of(snapshot.nodes, is_applied))
    return {};
  std::vector<std::string> out;
  for (const std::string& name : catalog.quorum_services()) {
    const bool brought = std::ranges::any_of(stage.nodes, [&](const std::string& id) {
      return stage.services.contains(id) && contains(stage.services.at(id), name);
    });
    if (brought && !catalog.service(name)->members_by_capability() &&
        !is_applied_anywhere(snapshot, name))
      out.push_back(name);
  }
  return out;
}

bool spares_tasks(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                  const fleet::Node& node, const std::vector<std::string>& after,
                  const Json& request_vars) {
  const fleet::Applied& applied = *node.status.applied;
  // An older record has no digests that could tell which variables have changed.
  if (applied.catalog.empty() || applied.vars_fingerprint.empty()) return false;
  if (applied.versions != node.spec.versions) return false;
  for (const catalog::Service& service : catalog.services()) {
    const bool had = contains(applied.services, service.name);
    const bool harmless = had ? service.disrupts == "nothing" : service.disrupts != "node";
    if (had != contains(after, service.name) && !harmless) return false;
  }
  const auto runs_tasks = [&](const std::string& name) {
    const catalog::Service* service = catalog.service(name);
    return service && (service->disrupts == "node" || service->schedules);
  };
  const Json vars = effective_vars(snapshot, catalog, node, applied.host_group, request_vars);
  const auto reloads = [&](const std::string& name) {
    return is_reloaded(snapshot, catalog, node, name, vars);
  };
  auto changed = variables_changed_on(snapshot, catalog, node);
  for (const auto& [name, value] : request_vars.items()) {
    if (!reloads(name)) return false;
    changed.insert(name);
  }
  for (const catalog::Service& service : catalog.services()) {
    const auto has_changed = [&](const std::string& name) { return changed.contains(name); };
    if (runs_tasks(service.name) && std::ranges::any_of(service.reads, has_changed)) return false;
  }
  const auto selects = [&](const std::string& name) { return selects_a_service(catalog, name); };
  return !changed.empty() && std::ranges::all_of(changed, [&](const std::string& name) {
    const std::string owner = owner_of(catalog, name);
    return owner.empty() ? selects(name) : !runs_tasks(owner) || reloads(name);
  });
}

}  // namespace clusterctl::plan
