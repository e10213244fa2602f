// These functions have the daemon copy backups to their destination, and get them back from there.
#include <format>

#include "base/strings.h"
#include "cli/commands/backup/commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// The daemon's `latest` passes over a backup whose file is lost, although its copy may be intact.
std::string latest_with_copies(Session& session, const Json& policy) {
  const std::vector<std::string> copied = texts(field(field(policy, "copy"), "backups"));
  for (const Json& one : session.get_all("/v1/backups", {}, "backups").value_or(Json::array())) {
    if (text(one, "cause") == "recovery") continue;
    if (contains({"ok", "unchecked"}, text(one, "state")) || contains(copied, text(one, "id")))
      return text(one, "id");
  }
  return "latest";
}

}  // namespace

Result<int> copy_backups_now(Session& session, bool take_over) {
  auto policy = session.call("POST", "/v1/backups/copy",
                             take_over ? Json{{"take_over", true}} : Json::object());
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
    session.line(std::format("the controller's backup {} is {}", text(*saved, "id"),
                             to.empty() ? "made, but the policy has no destination" : "at " + to));
    for (const std::string& id : ids) session.line("the cluster's backup " + id + " belongs to it");
  }
  if (field(*saved, "cluster_backups").empty()) {
    session.note(
        "warning: none of the cluster's data is copied, because it has no encrypted backup");
    session.next("clusterctl cluster backup");
  }
  return kExitOk;
}

// The daemon reports any other problem with the backup when it is used.
Status retrieve_if_lost(Session& session, const std::string& ref) {
  const Json policy = session.get("/v1/backups/policy").value_or(Json());
  const std::string to = text(policy, "to");
  if (to.empty()) return {};
  const std::string path =
      "/v1/backups/" + client::escape(ref == "latest" ? latest_with_copies(session, policy) : ref);
  const auto known = session.get(path);
  if (!known && known.error().reason != "no_such_backup") return {};
  const std::string state = known ? text(*known, "state") : "missing";
  if (state != "missing" && state != "damaged") return {};
  session.note(std::format("the controller's file of that backup is {}, so it is fetched from {}",
                           state, to));
  const auto done = session.call("POST", path + "/retrieve", Json::object());
  if (done) return {};
  // An unreachable destination must not stand in the way of the backups that are here.
  if (ref != "latest") return fail(done.error());
  session.note(
      std::format("warning: {}; an older backup is taken", shown_error_text(done.error().message)));
  return {};
}

}  // namespace clusterctl::cli
