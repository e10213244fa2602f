#include "api/routes/sealing_key.h"

#include <format>

#include "api/resources.h"
#include "controller/state/core.h"
#include "http/body.h"

namespace clusterctl::api {

void add_sealing_key_route(Router& router, controller::Controller& c, RotateSealingKey rotate) {
  router.post(
      "/v1/sealing-key/rotate", Right::kChangeCluster,
      [&c, rotate = std::move(rotate)](const Request& r) -> Result<Response> {
        if (auto ok = http::no_body(r); !ok) return fail(ok.error());
        const auto dry_run = r.query_bool("dry_run");
        if (!dry_run) return fail(dry_run.error());
        if (!rotate) return fail(Code::kConflict, "sealing_key_fixed", "this store has no key");
        const auto key = rotate(*dry_run);
        if (!key) return fail(key.error());
        if (!*dry_run) {
          controller::Edit edit(c.core(), caller_of(r));
          edit.change.add_event(
              "cluster.updated", "", "",
              std::format("{} rotated the sealing key to {}", r.identity.name, key->id));
          (void)edit.commit();  // The rotation has happened, also if its event cannot be stored.
        }
        return Response::json({{"id", key->id}, {"file", key->file}});
      },
      {"dry_run"});
}

}  // namespace clusterctl::api
