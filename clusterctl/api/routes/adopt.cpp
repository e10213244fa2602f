// The routes that look at a running swarm. A job of the kind `adopt` then takes it over.
#include "api/resources.h"
#include "controller/adopt/adoptions.h"
#include "controller/audit.h"
#include "http/body.h"

namespace clusterctl::api {

void add_adoption_routes(Router& router, controller::Controller& c) {
  router.post("/v1/adoptions", Right::kAdopt, [&c](const Request& r) -> Result<Response> {
    const auto body = http::json_body(r);
    if (!body) return fail(body.error());
    const auto started = c.adoptions().start(*body);
    if (!started) return fail(started.error());
    c.audit().note(caller_of(r),
                   "look at the swarm of " + get_string(*body, "address").value_or(""));
    return Response::json(*started, 202)
        .with("Location", "/v1/adoptions/" + plain_text(started->at("id")));
  });
  router.get("/v1/adoptions/{id}", Right::kReadVariables,
             [&c](const Request& r) -> Result<Response> {
               const auto trust_notes = r.query_bool("trust_notes");
               if (!trust_notes) return fail(trust_notes.error());
               const auto adoption = c.adoptions().get(r.param("id"), *trust_notes);
               if (!adoption) return fail(adoption.error());
               return Response::json(*adoption);
             },
             {"trust_notes"});
}

}  // namespace clusterctl::api
