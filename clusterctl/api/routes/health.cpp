// Routes for the cluster's health, its checks and mutes, its workloads and the load of its nodes.

#include "controller/health/health.h"

#include <algorithm>
#include <set>

#include "api/fields.h"
#include "api/node_search.h"
#include "api/resources.h"
#include "base/strings.h"
#include "controller/health/dismissals.h"
#include "controller/health/look_requests.h"
#include "controller/state/permission.h"
#include "controller/views/health_view.h"
#include "controller/views/load_view.h"
#include "controller/views/workloads_view.h"
#include "fleet/input_checks.h"
#include "http/body.h"
#include "http/paging.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

Result<Response> get_health(const Controller& c, const Request& request) {
  const auto fields = FieldSelection::read(request);
  if (!fields) return fail(fields.error());
  return Response::json(fields->apply(controller::health_view(*c.health().assess())));
}

Result<Response> list_checks(const Request& request) {
  Json list = Json::array();
  for (const health::Check& check : health::checks()) list.push_back(health::to_json(check));
  return paged_answer(request, {{"checks", std::move(list)}}, "checks", false, "code");
}

Result<Response> get_check(const Request& request) {
  const auto check = health::find_check(request.param("code"));
  if (!check) return fail(check.error());
  return Response::json(health::to_json(**check));
}

Result<Response> put_mute(Controller& c, const Request& request) {
  const auto body = http::json_body(request);
  if (!body) return fail(body.error());
  const auto mute = c.health().mute(request.param("code"), *body, caller_of(request));
  if (!mute) return fail(mute.error());
  return Response::json(health::to_json(*mute));
}

Result<Response> delete_mute(Controller& c, const Request& request) {
  if (auto ok = http::no_body(request); !ok) return fail(ok.error());
  if (auto ok = c.health().unmute(request.param("code"), caller_of(request)); !ok)
    return fail(ok.error());
  return Response::no_content();
}

Result<Response> set_dismissal(Controller& c, const Request& request, bool dismissed) {
  if (auto ok = http::no_body(request); !ok) return fail(ok.error());
  const auto nodes =
      controller::set_dismissed(c.core(), request.param("code"), dismissed, caller_of(request));
  if (!nodes) return fail(nodes.error());
  return Response::json({{"code", request.param("code")}, {"nodes", *nodes}});
}

Result<Response> list_workloads(const Controller& c, const Request& request) {
  const auto looked = c.looks().looked_after_work();
  auto page = http::page_of(
      request, controller::workloads_view(*c.core().fleet(), *looked, c.core().clock().now()),
      "workloads", true, "name");
  if (page && (page->contains("next") || !request.query_string("fields").empty()))
    page->erase("reboot");
  return list_answer(request, std::move(page), "workloads");
}

Result<Response> list_tasks(const Controller& c, const Request& request) {
  const auto fleet = c.core().fleet();
  const auto nodes = nodes_of_filter(request, *fleet);
  if (!nodes) return fail(nodes.error());
  const auto looked = c.looks().looked_after_work();
  auto tasks = controller::tasks_view(*fleet, *looked, c.core().clock().now(),
                                      nodes->size() == 1 ? nodes->front() : nullptr,
                                      request.query_string("service"));
  if (!tasks) return fail(tasks.error());
  if (nodes->size() > 1) {
    std::set<std::string> names;
    for (const fleet::Node* node : *nodes) names.insert(node->name);
    std::erase_if((*tasks)["tasks"].get_ref<Json::array_t&>(),
                  [&](const Json& task) { return !names.contains(plain_text(task.at("node"))); });
  }
  return paged_answer(request, std::move(*tasks), "tasks", false, "id");
}

Result<Response> list_pins(const Controller& c, const Request& request) {
  const auto names = split(request.query_string("workloads"), ',', true);
  if (const auto bad = std::ranges::find_if_not(names, fleet::is_workload_name);
      bad != names.end()) {
    return fail(Code::kInvalid, "bad_workload",
                fleet::shown(*bad) + " is not the name of a service or a stack");
  }
  const std::string version = request.query_string("version", "3.8");
  const auto pins = controller::pins_view(*c.looks().looked(), c.core().clock().now(), names,
                                          version == "none" ? "" : version);
  if (!pins) return fail(pins.error());
  return Response::json(*pins);
}

Result<Response> list_load(const Controller& c, const Request& request) {
  const auto fleet = c.core().fleet();
  const auto named = nodes_of_filter(request, *fleet);
  if (!named) return fail(named.error());
  Json all = controller::load_view(named->empty() ? fleet->sorted() : *named, c.looks().loads(),
                                   *c.looks().looked(), c.core().catalog(), c.core().clock().now());
  return paged_answer(request, std::move(all), "load", true);
}

Result<Response> examine_disks(Controller& c, const Request& request) {
  if (auto ok = http::no_body(request); !ok) return fail(ok.error());
  const auto fleet = c.core().fleet();
  const auto node = fleet->find(request.param("n"));
  if (!node) return fail(node.error());
  const controller::Caller caller = caller_of(request);
  const controller::Permission permission(caller, *fleet, c.core().catalog());
  if (auto ok = permission.check_nodes({(*node)->id}); !ok) return fail(ok.error());
  const auto usage = controller::disk_usage(c.core(), (*node)->id);
  if (!usage) return fail(usage.error());
  return Response::json(*usage);
}

}  // namespace

void add_health_routes(Router& router, Controller& c) {
  router.get("/v1/health", Right::kRead, [&c](const Request& r) { return get_health(c, r); },
             {"fields"});
  router.get("/v1/health/checks", Right::kRead, list_checks, http::paged());
  router.get("/v1/health/checks/{code}", Right::kRead, get_check);
  router.put("/v1/health/mutes/{code}", Right::kMuteChecks,
             [&c](const Request& r) { return put_mute(c, r); });
  router.del("/v1/health/mutes/{code}", Right::kMuteChecks,
             [&c](const Request& r) { return delete_mute(c, r); });
  router.put("/v1/health/dismissals/{code}", Right::kMuteChecks,
             [&c](const Request& r) { return set_dismissal(c, r, true); });
  router.del("/v1/health/dismissals/{code}", Right::kMuteChecks,
             [&c](const Request& r) { return set_dismissal(c, r, false); });
  router.get(
      "/v1/workloads", Right::kRead, [&c](const Request& r) { return list_workloads(c, r); },
      http::paged());
  router.get(
      "/v1/workloads/tasks", Right::kRead, [&c](const Request& r) { return list_tasks(c, r); },
      http::paged({"node", "service"}));
  router.get("/v1/workloads/pins", Right::kRead, [&c](const Request& r) { return list_pins(c, r); },
             {"workloads", "version"});
  router.get(
      "/v1/load", Right::kRead, [&c](const Request& r) { return list_load(c, r); },
      http::paged({"node"}));
  router.post("/v1/nodes/{n}/disk-usage", Right::kExamineNodes,
              [&c](const Request& r) { return examine_disks(c, r); });
}

}  // namespace clusterctl::api
