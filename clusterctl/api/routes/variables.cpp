// GET /v1/variables tells a client the types of the roles' variables, and which are secret.
#include <set>

#include "api/resources.h"
#include "controller/state/core.h"

namespace clusterctl::api {
namespace {

// Returns the variables whose values the catalog or the rules in fleet/ and plan/ read. A reference
// to a secret would mislead them.
std::set<std::string> planned_variables(const catalog::Catalog& catalog) {
  std::set<std::string> out{"base_manage_hosts", "base_set_host_name",  "control_subnet",
                            "dtr_volume",        "dtr_volume_driver",   "service_vip",
                            "ucp_accept_risks",  "swarm_address_pools", "ucp_bootstrap_node_name",
                            "ucp_pod_cidr",      "ucp_service_cidr",    "volplugin_policies"};
  const auto add_keys = [&out](const auto& map) {
    for (const auto& entry : map) out.insert(entry.first);
  };
  add_keys(catalog.choices());
  for (const catalog::Service& service : catalog.services()) {
    add_keys(service.when);
    add_keys(service.needs_when);
    for (const catalog::Place& place : service.on) add_keys(place.when);
    for (const catalog::Port& port : service.ports) out.insert(port.variable);
    out.insert(service.version_variable);
    out.insert(service.keeps_last);
    out.insert(service.address);
  }
  out.erase("");
  return out;
}

Json variables_answer(const controller::Core& core) {
  const std::set<std::string> planned = planned_variables(core.catalog());
  std::set<std::string> names = core.variables().known;
  names.insert(planned.begin(), planned.end());
  Json rows = Json::object();
  for (const std::string& name : names) {
    const auto types = core.variables().types.find(name);
    rows[name] = {{"type", types == core.variables().types.end() ? "raw" : types->second[0].type},
                  {"secret", core.secret_names().is_secret(name)},
                  {"planned", planned.contains(name)}};
  }
  return {{"variables", std::move(rows)}};
}

}  // namespace

void add_variable_routes(Router& router, const controller::Controller& c) {
  router.get("/v1/variables", Right::kRead, [&c](const Request&) -> Result<Response> {
    return Response::json(variables_answer(c.core()));
  });
}

}  // namespace clusterctl::api
