// These routes tell Docker on a workstation how to reach the cluster and its registry.
#include "controller/docker_access.h"

#include "api/resources.h"
#include "controller/audit.h"
#include "http/body.h"
#include "http/problem.h"

namespace clusterctl::api {

void add_docker_routes(Router& router, controller::Controller& c) {
  router.get("/v1/docker-context", Right::kRead,
             [&c](const Request& r) -> Result<Response> {
               std::optional<std::string> node;
               if (r.query.contains("node")) node = r.query_string("node");
               auto access = controller::docker_access(c.core(), node);
               if (!access) return fail(access.error());
               access->context["warnings"] = http::warnings_json(access->warnings);
               return Response::json(access->context);
             },
             {"node"});
  router.post("/v1/registry-login", Right::kGetRegistryLogin,
              [&c](const Request& r) -> Result<Response> {
                if (auto ok = http::no_body(r); !ok) return fail(ok.error());
                const auto login = controller::registry_login(c.core());
                if (!login) return fail(login.error());
                c.audit().note(caller_of(r), "get the password of the registry");
                return Response::json(*login);
              });
}

}  // namespace clusterctl::api
