// contiv's routes for global variables and the daemon's settings.
#include <format>

#include "api/compat/request.h"
#include "api/compat/routes.h"
#include "controller/nodes/globals.h"

namespace clusterctl::api::compat {
namespace {

using controller::Controller;

// Replaces the global variables, as contiv does. An empty request removes all but the secret ones.
Result<Response> set_globals(Controller& c, const Request& r) {
  const auto body = read_body(r);
  if (!body) return fail(body.error());
  const auto warnings = c.globals().set(body->extra_vars, false, std::nullopt, caller_of(r));
  if (!warnings) return fail(warnings.error());
  return done();
}

Json config_view(const Settings& s) {
  return {{"ansible",
           {{"configure_playbook", "site.yml"},
            {"cleanup_playbook", "cleanup.yml"},
            {"upgrade_playbook", "site.yml"},
            {"playbook_location", s.playbooks.string()},
            {"extra_variables", "{}"},
            {"user", s.user},
            {"priv_key_file", s.private_key}}},
          {"manager", {{"addr", s.address}}}};
}

// Returns the phrase with which contiv refuses this configuration, or "" if it would take it.
std::string config_phrase(const Json& wanted, const Json& shown) {
  if (wanted.is_null()) return "nil value specified for clusterm configuration. Reason: ";
  for (const char* section : {"serf", "inventory", "manager"}) {
    const Json value = wanted.value(section, Json());
    if (is_empty_value(value) || value == shown.value(section, Json())) continue;
    return std::format(
        "\"{}\" configuration can't be changed. Only changes to ansible configuration are allowed. "
        "Reason: ",
        section);
  }
  return "";
}

Result<Response> refuse_config_change(const Settings& s, const Request& r) {
  const auto body = read_body(r);
  const std::string phrase = body ? config_phrase(body->config, config_view(s)) : "";
  return fail(Code::kForbidden, "not_allowed",
              phrase + "the configuration cannot be changed here, not even its section ansible",
              "change the configuration file and restart the daemon");
}

}  // namespace

void add_setting_routes(Router& router, Controller& c, Settings settings) {
  router.post("/globals", Right::kSetVariables,
              [&c](const Request& r) { return set_globals(c, r); });
  const auto s = std::make_shared<const Settings>(std::move(settings));
  router.get("/config", Right::kReadVariables,
             [s](const Request&) -> Result<Response> { return Response::json(config_view(*s)); });
  router.post("/config", Right::kSetVariables,
              [s](const Request& r) { return refuse_config_change(*s, r); });
}

}  // namespace clusterctl::api::compat
