// These routes keep the BMCs and list their machines. Scans and power are kinds of jobs.
#include "api/fields.h"
#include "api/resources.h"
#include "controller/power/bmcs.h"
#include "controller/state/core.h"
#include "fleet/power/machine_index.h"
#include "http/body.h"
#include "http/paging.h"

namespace clusterctl::api {
namespace {

Result<Response> list_bmcs(controller::Core& core, const Request& r) {
  const auto snapshot = core.fleet();
  Json list = Json::array();
  for (const auto& [name, bmc] : fleet::bmcs_of(*snapshot).all)
    list.push_back(fleet::bmc_view(*snapshot, bmc));
  return paged_answer(r, {{"bmcs", std::move(list)}}, "bmcs", true);
}

Result<Response> show_bmc(controller::Core& core, const Request& r) {
  const auto snapshot = core.fleet();
  const auto bmc = fleet::find_bmc(*snapshot, r.param("name"));
  if (!bmc) return fail(bmc.error());
  return Response::json(fleet::bmc_view(*snapshot, **bmc));
}

Result<Response> answer_new_bmc(controller::Core& core, const Request& r) {
  const auto body = http::json_body(r);
  if (!body) return fail(body.error());
  const auto key = http::idempotency_key(r);
  if (!key) return fail(key.error());
  controller::Idempotency idempotency{key->value_or("")};
  const auto bmc = controller::add_bmc(core, *body, caller_of(r), idempotency);
  if (!bmc) return fail(bmc.error());
  const std::string location = "/v1/bmcs/" + plain_text(bmc->at("name"));
  return http::replayed(idempotency.repeated, Response::json(*bmc, 201).with("Location", location));
}

Result<Response> answer_bmc_change(controller::Core& core, const Request& r) {
  const auto body = http::json_body(r);
  if (!body) return fail(body.error());
  const auto bmc = controller::update_bmc(core, r.param("name"), *body, caller_of(r));
  if (!bmc) return fail(bmc.error());
  return Response::json(*bmc);
}

Result<Response> answer_bmc_removal(controller::Core& core, const Request& r) {
  if (auto ok = http::no_body(r); !ok) return fail(ok.error());
  if (auto ok = controller::remove_bmc(core, r.param("name"), caller_of(r)); !ok)
    return fail(ok.error());
  return Response::no_content();
}

Result<Response> list_machines(controller::Core& core, const Request& r) {
  return paged_answer(r, {{"machines", fleet::machines_view(*core.fleet())}}, "machines", false,
                      "id");
}

}  // namespace

void add_bmc_routes(Router& router, controller::Controller& c) {
  const auto with_core = [&c](Result<Response> (*handle)(controller::Core&, const Request&)) {
    return [&c, handle](const Request& r) { return handle(c.core(), r); };
  };
  router.get("/v1/bmcs", Right::kReadMachines, with_core(list_bmcs), http::paged());
  router.post_idempotent("/v1/bmcs", Right::kManageBmcs, with_core(answer_new_bmc));
  router.get("/v1/bmcs/{name}", Right::kReadMachines, with_core(show_bmc));
  router.patch("/v1/bmcs/{name}", Right::kManageBmcs, with_core(answer_bmc_change));
  router.del("/v1/bmcs/{name}", Right::kManageBmcs, with_core(answer_bmc_removal));
  router.get("/v1/machines", Right::kReadMachines, with_core(list_machines), http::paged());
}

}  // namespace clusterctl::api
