// These functions have the daemon copy backups to their destination, and get them back from there.
#include <fmt/format.h>

#include "cli/commands/backup/commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {

Result<int> copy_backups_now(Session& session) {
  auto policy = session.call("POST", "/v1/backups/copy", Json::object());
  while (policy && field(field(*policy, "copy"), "pending") == true) {
    session.timer.sleep(std::chrono::milliseconds(300));
    policy = session.get("/v1/backups/policy");
  }
  if (!policy) return fail(policy.error());
  if (const std::string trouble = text(field(*policy, "copy"), "trouble"); !trouble.empty())
    return fail(Code::kConflict, "destination_failed", trouble);
  const auto saved = session.get("/v1/backups/controller");
  if (!saved) return fail(saved.error());
  if (session.structured()) {
    session.data(*saved);
  } else if (session.names_only()) {
    session.line(text(*saved, "id"));
  } else {
    const std::string to = text(*policy, "to");
    const std::vector<std::string> ids = texts(field(*saved, "cluster_backups"));
    session.line(fmt::format("the controller's backup {} is {}", text(*saved, "id"),
                             to.empty() ? "made, but the policy has no destination" : "at " + to));
    for (const std::string& id : ids) session.line("the cluster's backup " + id + " belongs to it");
    if (ids.empty()) session.next("the cluster has no encrypted backup: clusterctl cluster backup");
  }
  return kExitOk;
}

// The daemon reports any other problem with the backup when it is used.
Status retrieve_if_lost(Session& session, const std::string& ref) {
  const std::string path = "/v1/backups/" + client::escape(ref);
  const std::string state = text(session.get(path).value_or(Json()), "state");
  if (state != "missing" && state != "damaged") return {};
  const std::string to = text(session.get("/v1/backups/policy").value_or(Json()), "to");
  if (to.empty()) return {};
  session.note(fmt::format("the controller's file of that backup is {}, so it is fetched from {}",
                           state, to));
  const auto done = session.call("POST", path + "/retrieve", Json::object());
  return done ? Status() : fail(done.error());
}

}  // namespace clusterctl::cli
