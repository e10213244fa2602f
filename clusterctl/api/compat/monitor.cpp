// contiv's route for monitor events, which identify machines by label and serial number.
#include <format>

#include "api/compat/request.h"
#include "api/compat/routes.h"
#include "api/compat/views.h"
#include "base/strings.h"
#include "controller/nodes/presence.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"

namespace clusterctl::api::compat {
namespace {

using controller::Controller;

// Converts a machine to the format of POST /v1/monitor/event.
Result<Json> machine(const Json& node) {
  if (!node.is_object())
    return fail(Code::kInvalid, "wrong_type", "monitor_event.nodes must be a list of objects");
  if (auto ok = check_keys(node, {"label", "serial", "addr"}, "a node of the event"); !ok)
    return fail(ok.error());
  const auto label = get_string(node, "label"), serial = get_string(node, "serial"),
             addr = get_string(node, "addr");
  if (!label) return fail(label.error());
  if (!serial) return fail(serial.error());
  if (!addr) return fail(addr.error());
  // The label must be a valid name. The serial number is reduced to the characters of names.
  if (auto ok = fleet::check_name(fleet::normal_label(*label)); !ok) return fail(ok.error());
  Json out{{"name", node_name(*label, *serial)}, {"serial", *serial}};
  if (!addr->empty()) out["addr"] = *addr;
  return out;
}

Result<Response> take_event(Controller& c, const Request& request) {
  const auto body = read_body(request);
  if (!body) return fail(body.error());
  const Json& event = body->monitor_event;
  if (event.is_null())
    return fail(Code::kInvalid, "no_event", R"(Invalid or empty event name specified: "")",
                R"(send {"monitor_event": {"name": "discovered", "nodes": […]}})");
  if (auto ok = check_keys(event, {"name", "nodes"}, "monitor_event"); !ok) return fail(ok.error());
  const auto name = get_string(event, "name");
  if (!name) return fail(name.error());
  if (lower(*name) != "discovered" && lower(*name) != "disappeared")
    return fail(Code::kInvalid, "unknown_event",
                std::format("Invalid or empty event name specified: {}", fleet::shown(*name)),
                "use discovered or disappeared");
  Json nodes = Json::array();
  std::vector<fleet::MonitorName> names;
  if (const auto given = event.find("nodes"); given != event.end() && given->is_array()) {
    for (const Json& node : *given) {
      auto one = machine(node);
      if (!one) return fail(one.error());
      nodes.push_back(std::move(*one));
      names.push_back({trim(*get_string(node, "label")), trim(*get_string(node, "serial"))});
    }
  }
  const auto seen = c.presence().report({{"name", lower(*name)}, {"nodes", std::move(nodes)}},
                                        std::move(names), caller_of(request));
  if (!seen) return fail(seen.error());
  return done();
}

}  // namespace

void add_monitor_route(Router& router, Controller& c) {
  router.post("/monitor/event", Right::kReportPresence,
              [&c](const Request& r) { return take_event(c, r); });
}

}  // namespace clusterctl::api::compat
